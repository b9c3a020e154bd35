// A disk whose syncs take as many milliseconds longer as the file KVBUS_TEST_SYNC_DELAY says, while it is
// there; with KVBUS_TEST_SYNC_DIR, only those below that directory. And a loop that stands still while there
// is a file KVBUS_TEST_LOOP_STALL.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

constexpr int step_ms = 10;

int delay_ms() {
    const char* const path = std::getenv("KVBUS_TEST_SYNC_DELAY");
    int ms = 0;
    if (path != nullptr) std::ifstream(path) >> ms;
    return ms;
}

void wait_a_step() {
    const timespec step{0, step_ms * 1'000'000L};
    syscall(SYS_ppoll, nullptr, 0, &step, nullptr, 0);
}

void delay_sync(int fd) {
    const char* const dir = std::getenv("KVBUS_TEST_SYNC_DIR");
    if (dir != nullptr &&
        !std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd)).native().starts_with(dir))
        return;
    for (int waited = 0; waited < delay_ms(); waited += step_ms)
        wait_a_step();
}

}  // namespace

extern "C" int fsync(int fd) {
    delay_sync(fd);
    return static_cast<int>(syscall(SYS_fsync, fd));
}

extern "C" int fdatasync(int fildes) {
    delay_sync(fildes);
    return static_cast<int>(syscall(SYS_fdatasync, fildes));
}

extern "C" ssize_t pwrite(int fd, const void* buf, size_t n, off_t offset) {
    if ((fcntl(fd, F_GETFL) & O_DSYNC) != 0) delay_sync(fd);
    return syscall(SYS_pwrite64, fd, buf, n, offset);
}

extern "C" int ppoll(pollfd* fds, nfds_t nfds, const timespec* timeout, const sigset_t* ss) {
    static const auto real = reinterpret_cast<decltype(&ppoll)>(dlsym(RTLD_NEXT, "ppoll"));
    static const char* const stall = std::getenv("KVBUS_TEST_LOOP_STALL");
    while (stall != nullptr && gettid() == getpid() && access(stall, F_OK) == 0)
        wait_a_step();
    return real(fds, nfds, timeout, ss);
}
