// Writes bytes to an open file, and syncs the file.
#pragma once

#include <cerrno>
#include <cstddef>
#include <string_view>

#include <unistd.h>

namespace kvbus {

// Both return false, with errno set, on failure.
[[nodiscard]] inline bool write_whole(int fd, std::string_view content) {
    while (!content.empty()) {
        const ssize_t written = ::write(fd, content.data(), content.size());
        if (written < 0 && errno != EINTR) return false;
        if (written > 0) content.remove_prefix(static_cast<std::size_t>(written));
    }
    return true;
}
[[nodiscard]] inline bool write_and_sync(int fd, std::string_view content) {
    return write_whole(fd, content) && ::fsync(fd) == 0;
}

}  // namespace kvbus
