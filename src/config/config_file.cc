#include "config/config_file.h"

#include <cerrno>
#include <cstddef>
#include <system_error>

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "base/log.h"
#include "base/write_within.h"

namespace kvbus {
namespace {

constexpr std::size_t bytes_max = 1 << 20;
constexpr int silence_ms = 1'000;  // A longer wait is reported on stderr.
constexpr int writer_timeout_ms = 60'000;

Error cannot_read(const std::string& path, const std::string& why) {
    return {Code::io, path + " cannot be read: " + why};
}

// Returns false if nothing was written in time.
bool await_writer(int fd, const std::string& path) {
    pollfd file{.fd = fd, .events = POLLIN, .revents = 0};
    if (poll(&file, 1, silence_ms) != 0) return true;
    write_within(STDERR_FILENO,
                 journal_priority(LogLevel::warn) + ("kvd: waits for somebody to write " + path) +
                     ", which is a pipe\n",
                 last_words_max);
    return poll(&file, 1, writer_timeout_ms) != 0;
}

Result<std::string> content_of(int fd, const std::string& path) {
    std::string content;
    for (;;) {
        if (!await_writer(fd, path)) return cannot_read(path, "it is a pipe, and nobody writes into it");
        char block[4096];
        const ssize_t size = read(fd, block, sizeof block);
        if (size == 0) return content;
        if (size > 0) content.append(block, static_cast<std::size_t>(size));
        if (size < 0 && errno != EINTR && errno != EAGAIN)
            return cannot_read(path, std::generic_category().message(errno));
        if (content.size() > bytes_max)
            return cannot_read(path, "it has more than 1 MiB, and is no configuration");
    }
}

}  // namespace

Result<std::string> read_config_file(const std::string& path) {
    // Without O_NONBLOCK, opening a pipe would wait for its writer.
    const int fd = open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) return cannot_read(path, std::generic_category().message(errno));
    auto content = content_of(fd, path);
    close(fd);
    return content;
}

}  // namespace kvbus
