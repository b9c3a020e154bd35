#include "base/standard_files.h"

#include <fcntl.h>
#include <unistd.h>

namespace kvbus {

void open_missing_standard_files() {
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) {
        if (fcntl(fd, F_GETFD) >= 0) continue;
        // open() takes the lowest free descriptor, which is this one. Any read-only file does as a fallback.
        if (open("/dev/null", O_RDWR) < 0) (void)open("/", O_RDONLY | O_DIRECTORY);
    }
}

}  // namespace kvbus
