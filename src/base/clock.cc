#include "base/clock.h"

#include <ctime>

#include "base/check.h"

namespace kvbus {
namespace {

// It also counts the time that the machine sleeps, as everybody else's clocks do: a lease ends meanwhile.
clockid_t steady_clock() {
    timespec ignored{};
    return clock_gettime(CLOCK_BOOTTIME, &ignored) == 0 ? CLOCK_BOOTTIME : CLOCK_MONOTONIC;
}

Duration read_clock(clockid_t id) {
    timespec time{};
    KV_CHECK(clock_gettime(id, &time) == 0);
    return std::chrono::seconds{time.tv_sec} + std::chrono::nanoseconds{time.tv_nsec};
}

}  // namespace

Instant monotonic_now() {
    static const clockid_t steady = steady_clock();
    return Instant{read_clock(steady)};
}

std::chrono::milliseconds time_of_day() {
    return std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
}

Duration process_cpu_time() {
    return read_clock(CLOCK_PROCESS_CPUTIME_ID);
}

}  // namespace kvbus
