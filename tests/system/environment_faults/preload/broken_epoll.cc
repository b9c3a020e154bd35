// A kernel whose epoll_wait() fails once the file KVBUS_TEST_BREAK is there, which libzmq takes for a bug: it
// says so on stderr and ends the process.
#include <cerrno>
#include <cstdlib>

#include <dlfcn.h>
#include <sys/epoll.h>
#include <unistd.h>

extern "C" int epoll_wait(int fd, epoll_event* events, int count_max, int timeout) {
    static const auto real = reinterpret_cast<decltype(&epoll_wait)>(dlsym(RTLD_NEXT, "epoll_wait"));
    const int count = real(fd, events, count_max, timeout);
    const char* const path = std::getenv("KVBUS_TEST_BREAK");
    if (path == nullptr || access(path, F_OK) != 0) return count;
    errno = EBADF;
    return -1;
}
