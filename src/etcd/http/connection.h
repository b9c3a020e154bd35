// One client's socket, with optional TLS. Its first bytes select the HTTP version. Owned by the loop thread.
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

    void note_readable() { may_read_ = true; }
    // Reads and writes a bounded amount. Returns nothing once the connection has ended.
    [[nodiscard]] std::optional<Interest> turn();
    void shut_down();

    [[nodiscard]] std::size_t unsent_bytes() const {
        return output_.size() + (protocol_ ? protocol_->unsent_bytes() : 0);
    }
    [[nodiscard]] bool has_unread_input() const { return may_read_ && wants_input(); }
    [[nodiscard]] bool has_protocol() const { return protocol_ != nullptr; }
    [[nodiscard]] const TlsStream* tls() const { return tls_.get(); }

  private:
    [[nodiscard]] bool wants_input() const;
    [[nodiscard]] Transfer::End read_some();
    [[nodiscard]] Transfer::End write_some();
    void consume(std::string_view bytes);

    int fd_;
    Host host_;
    std::unique_ptr<TlsStream> tls_;
    std::string first_bytes_;  // They are buffered until they identify the protocol.
    std::unique_ptr<Protocol> protocol_;
    std::string output_;
    std::size_t written_ = 0;
    bool may_read_ = true;
    bool should_close_ = false;
};

}  // namespace kvbus::etcd
