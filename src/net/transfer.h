// Reads and writes on a socket that does not block. Any thread.
#pragma once

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include <sys/socket.h>

namespace kvbus {

struct Transfer {
    enum class End : std::uint8_t { none, needs_readable, needs_writable, closed };

    [[nodiscard]] static Transfer of(ssize_t bytes, End when_blocked) {
        if (bytes > 0) return {static_cast<std::size_t>(bytes)};
        return {0, bytes < 0 && (errno == EAGAIN || errno == EINTR) ? when_blocked : End::closed};
    }

    std::size_t bytes = 0;
    End end = End::none;
    bool may_have_more = false;  // The reader must read again before it waits for the socket.
};

// kvd overrides recv() for libzmq (bus/interpose/README.md), so this calls recvfrom().
[[nodiscard]] inline Transfer read_socket(int fd, std::span<char> buffer) {
    Transfer read = Transfer::of(recvfrom(fd, buffer.data(), buffer.size(), 0, nullptr, nullptr),
                                 Transfer::End::needs_readable);
    read.may_have_more = read.bytes == buffer.size();
    return read;
}

[[nodiscard]] inline Transfer write_socket(int fd, std::string_view bytes) {
    return Transfer::of(send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL), Transfer::End::needs_writable);
}

}  // namespace kvbus
