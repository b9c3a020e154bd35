// A kernel without CLOCK_BOOTTIME, as gVisor's.
#include <cerrno>

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

extern "C" int clock_gettime(clockid_t id, timespec* time) noexcept {
    if (id != CLOCK_BOOTTIME) return static_cast<int>(syscall(SYS_clock_gettime, id, time));
    errno = EINVAL;
    return -1;
}
