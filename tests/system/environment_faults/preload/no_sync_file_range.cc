// A kernel without sync_file_range(), as gVisor's is for the way in which a node calls it.
#include <cerrno>

#include <sys/types.h>

extern "C" int sync_file_range(int /*fd*/, off_t /*offset*/, off_t /*bytes*/, unsigned /*flags*/) {
    errno = ENOSYS;
    return -1;
}
