#include "process/interruption.h"

#include <atomic>
#include <csignal>

#include <poll.h>

namespace kvbus {
namespace {

std::atomic<bool> is_interrupted = false;

}  // namespace

void catch_interruptions() {
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
        const auto before = std::signal(number, [](int) { is_interrupted = true; });
        if (number == SIGHUP && before == SIG_IGN) std::signal(number, SIG_IGN);  // under nohup
    }
}

Result<void> check_interruption() {
    if (is_interrupted.exchange(false)) return Error{Code::closed, "interrupted"};
    return {};
}

Result<void> pause_for(Duration time) {
    poll(nullptr, 0, static_cast<int>(to_milliseconds(time)));
    return check_interruption();
}

}  // namespace kvbus
