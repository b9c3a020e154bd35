// One client's socket, with TLS or without, and the protocol that its first bytes show. Owned by the loop
// thread.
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
    // What it waits for before its next turn.
    struct Interest {
        bool readable = false;
        bool writable = false;
        bool is_due = false;  // it has only given way to the others
    };

    // Takes over the socket, which does not block. Without a context there is no TLS.
    Connection(int fd, const TlsContext& tls, Host host);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    void note_readable() { may_read_ = true; }
    // Reads and writes a bounded amount. Nothing: the connection is over.
    [[nodiscard]] std::optional<Interest> turn();
    void shut_down();

    [[nodiscard]] std::size_t unsent_bytes() const {
        return output_.size() + (protocol_ ? protocol_->unsent_bytes() : 0);
    }
    [[nodiscard]] bool has_spoken() const { return protocol_ != nullptr; }
    [[nodiscard]] const TlsStream* tls() const { return tls_.get(); }

  private:
    [[nodiscard]] bool wants_input() const;
    [[nodiscard]] Transfer::End read_some();
    [[nodiscard]] Transfer::End write_some();
    void consume(std::string_view bytes);

    int fd_;
    Host host_;
    std::unique_ptr<TlsStream> tls_;
    std::string first_bytes_;  // until they tell the protocol
    std::unique_ptr<Protocol> protocol_;
    std::string output_;
    std::size_t written_ = 0;
    bool may_read_ = true;
    bool is_unwanted_ = false;
};

}  // namespace kvbus::etcd
