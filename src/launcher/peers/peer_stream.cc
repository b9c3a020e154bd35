#include "launcher/peers/peer_stream.h"

#include <utility>

#include <poll.h>

#include "base/clock.h"

namespace kvbus::launcher {

PeerStream::PeerStream(Descriptor socket, std::shared_ptr<PeerTls> certificates,
                       const std::string& server_host)
    : socket_(std::move(socket)), certificates_(std::move(certificates)), is_outgoing_(!server_host.empty()) {
    if (!certificates_) return;
    accepted_by_ = certificates_->context(is_outgoing_);
    if (is_outgoing_) {
        tls_.emplace(accepted_by_, socket_.fd(), server_host);
    } else {
        tls_.emplace(accepted_by_, socket_.fd());
    }
    tls_->keep_buffers();  // The peer port has few connections, and most are busy.
}

Transfer PeerStream::read(std::span<char> buffer) {
    return tls_ ? tls_->read(buffer) : read_socket(fd(), buffer);
}

Transfer PeerStream::write(std::string_view bytes) {
    return tls_ ? tls_->write(bytes) : write_socket(fd(), bytes);
}

bool PeerStream::is_revoked() {
    if (!tls_) return false;
    const etcd::TlsContext before = std::exchange(accepted_by_, certificates_->context(is_outgoing_));
    return accepted_by_ != before && tls_->is_revoked_by(accepted_by_);
}

// Returns false if the stream has closed or the deadline has passed.
bool PeerStream::await(const Transfer& transfer, Instant deadline) const {
    if (transfer.end == Transfer::End::none) return true;
    const auto left = static_cast<int>(to_milliseconds(deadline - monotonic_now()) + 1);
    pollfd wait{fd(), static_cast<short>(transfer.end == Transfer::End::needs_readable ? POLLIN : POLLOUT),
                0};
    return transfer.end != Transfer::End::closed && left > 0 && poll(&wait, 1, left) != 0;
}

// Reads byte by byte, since what follows the line belongs to the bus.
std::optional<std::string> PeerStream::read_line(Instant deadline) {
    constexpr std::size_t line_bytes_max = 64;
    for (std::string line; line.size() < line_bytes_max;) {
        char byte = 0;
        const Transfer done = read({&byte, 1});
        if (!await(done, deadline)) break;
        if (done.bytes == 1 && byte == '\n') return line;
        line.append(done.bytes, byte);
    }
    return std::nullopt;
}

bool PeerStream::write_all(std::string_view bytes, Instant deadline) {
    while (!bytes.empty()) {
        const Transfer done = write(bytes);
        if (!await(done, deadline)) return false;
        bytes.remove_prefix(done.bytes);
    }
    return true;
}

}  // namespace kvbus::launcher
