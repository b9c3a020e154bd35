#include "etcd/http/connection.h"

#include <algorithm>
#include <array>
#include <utility>

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"

namespace kvbus::etcd {
namespace {

using End = Transfer::End;

constexpr std::size_t turn_bytes = 256 << 10;  // Each direction yields to other connections after so much.
constexpr std::size_t spare_bytes_max = 2 * turn_bytes;
constexpr std::string_view http2_start = "PRI ";
// A client that is still reading its last response sends window updates more often than this.
constexpr int quiet_ticks_to_close = 2;
constexpr int lingered_ticks_max = 20;  // for a client that never stops sending

}  // namespace

Connection::Connection(int fd, const TlsContext& tls, Host host)
    : fd_(fd), host_(std::move(host)), tls_(tls ? std::make_unique<TlsStream>(tls, fd) : nullptr) {}

Connection::~Connection() {
    protocol_.reset();
    tls_.reset();
    close(fd_);
}

void Connection::shut_down() {
    should_close_ = !has_begun();
    if (protocol_) protocol_->shut_down();
}

std::optional<Connection::Interest> Connection::turn(std::string& spare) {
    const End reading = should_close_ ? End::closed : read_some();
    if (reading == End::closed || (protocol_ && protocol_->is_broken())) return std::nullopt;
    const End writing = protocol_ ? write_through(spare) : End::needs_readable;
    if (writing == End::closed) return std::nullopt;
    if (output_.empty() && protocol_ && protocol_->is_over()) begin_lingering();
    if (may_close()) return std::nullopt;
    return Interest{.readable = wants_input(),
                    .writable = reading == End::needs_writable || writing == End::needs_writable,
                    .is_due = writing == End::none || (has_unread_input() && reading != End::needs_writable)};
}

bool Connection::tick() {
    quiet_ticks_ = std::min(quiet_ticks_ + 1, quiet_ticks_to_close);
    if (is_lingering_) ++lingered_ticks_;
    return !may_close();
}

void Connection::begin_lingering() {
    protocol_.reset();
    tls_.reset();
    shutdown(fd_, SHUT_WR);
    is_lingering_ = true;
}

// Most clients close their side first. The kernel gives up on one that acknowledges nothing.
bool Connection::may_close() const {
    if (!is_lingering_) return false;
    if (quiet_ticks_ < quiet_ticks_to_close && lingered_ticks_ < lingered_ticks_max) return false;
    constexpr int fin_bytes = 1;  // The FIN counts as a byte, and its loss would cost no data.
    int unacknowledged_bytes = 0;
    return ioctl(fd_, SIOCOUTQ, &unacknowledged_bytes) != 0 || unacknowledged_bytes <= fin_bytes;
}

bool Connection::wants_input() const {
    return !protocol_ || protocol_->wants_input(!output_.empty());
}

End Connection::read_some() {
    std::array<char, 64 << 10> buffer;
    for (std::size_t total = 0; may_read_ && wants_input() && total < turn_bytes;) {
        const Transfer read = tls_ ? tls_->read(buffer) : read_socket(fd_, buffer);
        may_read_ = read.may_have_more || read.end == End::needs_writable;
        if (read.end != End::none) return read.end;
        quiet_ticks_ = 0;
        if (!is_lingering_) consume({buffer.data(), read.bytes});
        total += read.bytes;
    }
    return End::none;
}

void Connection::consume(std::string_view bytes) {
    if (protocol_) return protocol_->consume(bytes);
    first_bytes_.append(bytes);
    if (first_bytes_.size() < http2_start.size()) return;
    protocol_ = first_bytes_.starts_with(http2_start) ? make_http2(host_) : make_http1(host_);
    protocol_->consume(std::exchange(first_bytes_, {}));
}

// The connection keeps a buffer only while its socket is full.
End Connection::write_through(std::string& spare) {
    KV_CHECK(spare.empty());
    if (output_.empty()) output_.swap(spare);
    const End end = write_some();
    if (output_.empty() && output_.capacity() <= spare_bytes_max) output_.swap(spare);
    // The budget counts only the size of the buffer.
    if (output_.capacity() > 2 * output_.size()) output_.shrink_to_fit();
    return end;
}

// Returns End::needs_readable when everything is sent.
End Connection::write_some() {
    for (std::size_t total = 0; total < turn_bytes;) {
        if (output_.empty()) protocol_->produce(output_, turn_bytes);
        if (std::unique_ptr<Protocol> successor = protocol_->take_successor()) {
            protocol_ = std::move(successor);
            continue;
        }
        if (output_.empty()) return End::needs_readable;
        while (written_ < output_.size()) {
            const std::string_view rest = std::string_view(output_).substr(written_);
            const Transfer sent = tls_ ? tls_->write(rest) : write_socket(fd_, rest);
            if (sent.end != End::none) return sent.end == End::closed ? End::closed : End::needs_writable;
            written_ += sent.bytes;
            quiet_ticks_ = 0;
        }
        total += std::exchange(written_, 0);
        output_.clear();
    }
    return End::none;
}

}  // namespace kvbus::etcd
