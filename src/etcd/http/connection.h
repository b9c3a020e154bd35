// One client's socket, with optional TLS. Its first bytes select the HTTP version. Owned by the loop thread.
//
// A connection closes in stages (RFC 9112, 9.6). Any input to a closed socket, such as a window update, would
// draw a TCP reset, which discards the output that has not arrived yet.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "etcd/http/http.h"
#include "etcd/http/tls.h"

namespace kvbus::etcd {

class Connection {
  public:
    // The events that the connection waits for.
    struct Interest {
        bool readable = false;
        bool writable = false;
        bool is_due = false;  // It has more work, and has only yielded to other connections.
    };

    // Takes ownership of the non-blocking socket. A null context means no TLS.
    Connection(int fd, const TlsContext& tls, Host host);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    void prefetch() const {
        if (protocol_) protocol_->prefetch();
    }
    void keep_tls_buffers() {
        if (tls_) tls_->keep_buffers();
    }
    void note_readable() { may_read_ = true; }
    // Reads and writes a bounded amount. Returns nothing once the connection has ended.
    // `spare` is an empty buffer that the connections of a thread share, for output that the socket takes at
    // once.
    [[nodiscard]] std::optional<Interest> turn(std::string& spare);
    void shut_down();
    // Call it about four times a second. Returns false once the connection has ended.
    [[nodiscard]] bool tick();

    [[nodiscard]] std::size_t unsent_bytes() const {
        return output_.size() + (protocol_ ? protocol_->unsent_bytes() : 0);
    }
    [[nodiscard]] bool has_unread_input() const { return may_read_ && wants_input(); }
    [[nodiscard]] bool has_begun() const { return protocol_ != nullptr || is_lingering_; }
    [[nodiscard]] const TlsStream* tls() const { return tls_.get(); }

  private:
    [[nodiscard]] bool wants_input() const;
    [[nodiscard]] Transfer::End read_some();
    [[nodiscard]] Transfer::End write_through(std::string& spare);
    [[nodiscard]] Transfer::End write_some();
    void consume(std::string_view bytes);
    void begin_lingering();
    [[nodiscard]] bool may_close() const;

    int fd_;
    Host host_;
    std::unique_ptr<TlsStream> tls_;
    std::string first_bytes_;  // They are buffered until they identify the protocol.
    std::unique_ptr<Protocol> protocol_;
    std::string output_;
    std::size_t written_ = 0;
    bool may_read_ = true;
    bool should_close_ = false;
    bool is_lingering_ = false;  // The output has ended, the protocol is gone, and input is discarded.
    int quiet_ticks_ = 0;        // since the last input or output
    int lingered_ticks_ = 0;
};

}  // namespace kvbus::etcd
