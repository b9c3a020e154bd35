#include "process/open_files.h"

#include <algorithm>

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

namespace kvbus {

std::uint64_t open_files_max() {
    rlimit limit{};
    return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_max : UINT64_MAX;
}

void raise_open_files_limit() {
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);  // A failure only lowers the number of concurrent clients.
}

void reserve_descriptor_table() {
    constexpr rlim_t descriptors_max = 1 << 16;  // half a MiB of the kernel's memory
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    const auto highest = static_cast<int>(std::min(limit.rlim_cur, descriptors_max)) - 1;
    if (const int copy = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, highest); copy >= 0) close(copy);
}

}  // namespace kvbus
