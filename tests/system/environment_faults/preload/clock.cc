// A machine that sleeps, or a process that is stopped for long, without waiting for it: the clocks go on by
// what the file KVBUS_TEST_CLOCK.PID says (clock.h), which this process makes at its start.
#include <cstdint>
#include <cstdlib>
#include <string>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "../clock_file.h"

namespace {

const volatile kvbus::ClockFile* open_file() {
    const char* const name = std::getenv("KVBUS_TEST_CLOCK");
    const std::string path = std::string(name == nullptr ? "" : name) + "." + std::to_string(getpid());
    const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || ftruncate(fd, sizeof(kvbus::ClockFile)) != 0) std::abort();
    void* const file = mmap(nullptr, sizeof(kvbus::ClockFile), PROT_READ, MAP_SHARED, fd, 0);
    close(fd);
    if (file == MAP_FAILED) std::abort();
    return static_cast<const volatile kvbus::ClockFile*>(file);
}

}  // namespace

extern "C" int clock_gettime(clockid_t id, timespec* time) noexcept {
    static const volatile kvbus::ClockFile* const file = open_file();
    const auto result = static_cast<int>(syscall(SYS_clock_gettime, id, time));
    if (result != 0) return result;
    if (id == CLOCK_MONOTONIC) time->tv_sec += file->stopped_seconds;
    if (id == CLOCK_BOOTTIME || id == CLOCK_REALTIME)
        time->tv_sec += file->stopped_seconds + file->slept_seconds;
    if (id == CLOCK_REALTIME) time->tv_sec += file->set_seconds;
    return result;
}
