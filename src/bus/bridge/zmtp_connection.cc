#include "bus/bridge/zmtp_connection.h"

#include <algorithm>
#include <array>
#include <utility>

namespace kvbus::bus {
namespace {

constexpr std::size_t transfer_bytes = 64 << 10;
constexpr std::size_t bytes_per_call_max = 512 << 10;  // About half a millisecond of work.
constexpr Duration certificate_check_interval = std::chrono::seconds{1};

}  // namespace

ZmtpConnection::ZmtpConnection(std::unique_ptr<Stream> stream, ZmtpRole role, std::size_t message_bytes_max,
                               Instant handshake_deadline)
    : stream_(std::move(stream)),
      decoder_(message_bytes_max),
      next_check_(handshake_deadline),
      output_(zmtp_handshake(role)) {}

void ZmtpConnection::poll_for(PollSet& polled) const {
    if (stream_) polled.add(stream_->fd(), output_.empty() ? POLLIN : POLLIN | POLLOUT);
}

// An idle connection needs no check of its certificate before it has something to deliver.
Instant ZmtpConnection::deadline() const {
    if (is_closed() || may_have_input_) return at_once;
    return is_handshake_done() ? never : next_check_;
}

void ZmtpConnection::receive(Instant now, const PollSet& polled, const ZmtpDecoder::OnMessage& on_message) {
    if (is_closed()) return;
    if (now >= next_check_ && (!is_handshake_done() || stream_->is_revoked())) return stream_.reset();
    may_have_input_ = may_have_input_ || polled.is_ready(stream_->fd());
    std::array<char, transfer_bytes> buffer;
    for (std::size_t total = 0; may_have_input_ && total < bytes_per_call_max;) {
        const Transfer read = stream_->read(buffer);
        may_have_input_ = read.may_have_more;
        total += read.bytes;
        has_protocol_error_ = !decoder_.consume({buffer.data(), read.bytes}, on_message);
        if (has_protocol_error_ || read.end == Transfer::End::closed) return stream_.reset();
    }
    const Instant latest = now + certificate_check_interval;
    if (is_handshake_done() && (now >= next_check_ || next_check_ > latest)) next_check_ = latest;
}

void ZmtpConnection::send(const NextMessage& next) {
    for (std::size_t total = 0; stream_;) {
        if (written_ == output_.size()) fill_output(next);
        if (output_.empty() || total >= bytes_per_call_max) return;
        const Transfer sent = stream_->write(std::string_view(output_).substr(written_));
        if (sent.end == Transfer::End::closed) stream_.reset();
        if (sent.end != Transfer::End::none) return;
        written_ += sent.bytes;
        total += sent.bytes;
    }
}

// Small messages share a TLS record and a system call.
void ZmtpConnection::fill_output(const NextMessage& next) {
    output_.clear();
    written_ = 0;
    while (next && is_handshake_done() && output_.size() < transfer_bytes) {
        if (rest_.empty()) {
            const std::optional<std::string_view> message = next();
            if (!message) return;
            rest_ = *message;
            append_zmtp_header(output_, rest_.size());
        }
        const std::string_view piece =
            rest_.substr(0, transfer_bytes - std::min(transfer_bytes, output_.size()));
        output_.append(piece);
        rest_.remove_prefix(piece.size());
    }
}

}  // namespace kvbus::bus
