#include "launcher/tunnel/relay.h"

#include <array>
#include <vector>

#include <poll.h>
#include <sys/socket.h>

#include "base/clock.h"

namespace kvbus::launcher {
namespace {

using etcd::Transfer;

constexpr std::size_t line_bytes_max = 64;
constexpr std::size_t buffer_bytes = 128 << 10;
constexpr int transfers_per_round = 32;
constexpr int check_interval_ms = 1000;

Transfer transfer_of(ssize_t bytes, Transfer::End when_blocked) {
    if (bytes > 0) return {static_cast<std::size_t>(bytes)};
    return {0, bytes < 0 && (errno == EAGAIN || errno == EINTR) ? when_blocked : Transfer::End::closed};
}

pollfd wait_of(const Stream& stream, Transfer::End end) {
    return {stream.socket.fd(), static_cast<short>(end == Transfer::End::needs_readable ? POLLIN : POLLOUT),
            0};
}

// False: trying again is in vain.
bool await(const Stream& stream, const Transfer& transfer, Instant deadline) {
    if (transfer.end == Transfer::End::none) return true;
    const auto left = static_cast<int>(to_milliseconds(deadline - monotonic_now()));
    pollfd wait = wait_of(stream, transfer.end);
    return transfer.end != Transfer::End::closed && left > 0 && poll(&wait, 1, left) != 0;
}

// It reads only when all that it has read is written, so a slow receiver slows the sender.
class Direction {
  public:
    Direction(Stream& from, Stream& to) : from_(from), to_(to) {}

    // False: a side has closed. Sets `wait`; its descriptor is negative when there is more to do at once.
    [[nodiscard]] bool advance(pollfd& wait) {
        wait = {-1, 0, 0};
        for (int count = 0; count < transfers_per_round; ++count) {
            const bool reads = unsent_.empty();
            const Transfer done = reads ? from_.read(buffer_) : to_.write(unsent_);
            unsent_ = reads ? std::string_view(buffer_.data(), done.bytes) : unsent_.substr(done.bytes);
            if (done.end == Transfer::End::none) continue;
            wait = wait_of(reads ? from_ : to_, done.end);
            return done.end != Transfer::End::closed;
        }
        return true;
    }

  private:
    Stream& from_;
    Stream& to_;
    std::vector<char> buffer_ = std::vector<char>(buffer_bytes);
    std::string_view unsent_;
};

}  // namespace

Transfer Stream::read(std::span<char> room) {
    return tls ? tls->read(room)
               : transfer_of(recv(socket.fd(), room.data(), room.size(), 0), Transfer::End::needs_readable);
}

Transfer Stream::write(std::string_view bytes) {
    return tls ? tls->write(bytes)
               : transfer_of(send(socket.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL),
                             Transfer::End::needs_writable);
}

// Byte by byte, since what follows the line is not ours.
std::optional<std::string> Stream::read_line(Instant deadline) {
    for (std::string line; line.size() < line_bytes_max;) {
        char byte = 0;
        const Transfer done = read({&byte, 1});
        if (!await(*this, done, deadline)) break;
        if (done.bytes == 1 && byte == '\n') return line;
        line.append(done.bytes, byte);
    }
    return std::nullopt;
}

bool Stream::write_all(std::string_view bytes, Instant deadline) {
    while (!bytes.empty()) {
        const Transfer done = write(bytes);
        if (!await(*this, done, deadline)) return false;
        bytes.remove_prefix(done.bytes);
    }
    return true;
}

void relay(Stream& one, Stream& other, const std::function<bool()>& may_go_on) {
    std::array directions{Direction(one, other), Direction(other, one)};
    std::array waits{pollfd{-1, 0, 0}, pollfd{-1, 0, 0}};
    for (Instant next_check = monotonic_now();;) {
        for (std::size_t i = 0; i < directions.size(); ++i)
            if ((waits[i].fd < 0 || waits[i].revents != 0) && !directions[i].advance(waits[i])) return;
        poll(waits.data(), waits.size(), waits[0].fd < 0 || waits[1].fd < 0 ? 0 : check_interval_ms);
        if (monotonic_now() < next_check) continue;
        if (!may_go_on()) return;
        next_check = monotonic_now() + std::chrono::milliseconds{check_interval_ms};
    }
}

}  // namespace kvbus::launcher
