#include "kvctl/output.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "kvctl/text_forms.h"

namespace kvbus::kvctl {

// Not through stdio, which loses bytes when a parent has left stdout non-blocking.
bool write_out(std::string_view text) {
    std::fflush(stdout);
    while (!text.empty()) {
        const ssize_t written = write(STDOUT_FILENO, text.data(), text.size());
        pollfd out{.fd = STDOUT_FILENO, .events = POLLOUT, .revents = 0};
        if (written < 0 && (errno != EAGAIN || poll(&out, 1, -1) < 0)) return false;
        if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
    }
    return true;
}

std::size_t terminal_columns() {
    winsize size{};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) return 0;
    return size.ws_col != 0 ? size.ws_col : usual_columns;
}

void write_warning(const std::string& message) {
    std::fprintf(stderr, "Warning: %s\n", printable(message).c_str());
}

void write_error(std::string message) {
    std::ranges::replace(message, '\n', ' ');
    std::fprintf(stderr, "Error: %s\n", printable(message).c_str());
}

}  // namespace kvbus::kvctl
