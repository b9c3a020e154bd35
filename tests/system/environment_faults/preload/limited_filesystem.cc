// A filesystem without hard links (KVBUS_TEST_NO_LINKS), without syncs of directories
// (KVBUS_TEST_NO_DIRECTORY_SYNC), without sockets and exchanging renames (KVBUS_TEST_PLAIN), or without space
// for one write of the log (the file that KVBUS_TEST_FULL_ONCE names).
#include <cerrno>
#include <cstdlib>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

int fail(int number) {
    errno = number;
    return -1;
}

}  // namespace

extern "C" int link(const char* from, const char* to) noexcept {
    return std::getenv("KVBUS_TEST_NO_LINKS") != nullptr ? fail(EPERM)
                                                         : linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

extern "C" int renameat2(int from_dir, const char* from, int to_dir, const char* to,
                         unsigned flags) noexcept {
    if (std::getenv("KVBUS_TEST_PLAIN") != nullptr && flags != 0) return fail(EINVAL);
    return static_cast<int>(syscall(SYS_renameat2, from_dir, from, to_dir, to, flags));
}

extern "C" int bind(int fd, const sockaddr* addr, socklen_t len) noexcept {
    if (std::getenv("KVBUS_TEST_PLAIN") != nullptr && addr->sa_family == AF_UNIX && addr->sa_data[0] == '/')
        return fail(EOPNOTSUPP);
    return static_cast<int>(syscall(SYS_bind, fd, addr, len));
}

extern "C" int fsync(int fd) {
    struct stat file {};
    if (std::getenv("KVBUS_TEST_NO_DIRECTORY_SYNC") != nullptr && fstat(fd, &file) == 0 &&
        S_ISDIR(file.st_mode))
        return fail(EINVAL);
    return static_cast<int>(syscall(SYS_fsync, fd));
}

extern "C" ssize_t pwrite(int fd, const void* buf, size_t n, off_t offset) {
    const char* const full = std::getenv("KVBUS_TEST_FULL_ONCE");
    if (full != nullptr && (fcntl(fd, F_GETFL) & O_DSYNC) != 0 && unlink(full) == 0) return fail(ENOSPC);
    return syscall(SYS_pwrite64, fd, buf, n, offset);
}
