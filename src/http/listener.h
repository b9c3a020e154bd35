// The listening sockets of an HTTP server. One thread at a time.
//
// Invariant: no other process listens on the same address, and TIME_WAIT does not delay a restart.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "wire/addresses/etcd_url.h"

namespace kvbus::http {

class Listener {
  public:
    // On "*" and [::] it takes IPv4 and IPv6. A name is looked up, which may take as long as the name service
    // does, and stands for all of its addresses that this machine has.
    // Errors: in_use, when any of them is; io, when the machine has none of them, or not yet. They name
    // `flag`.
    [[nodiscard]] static Result<Listener> open(const wire::TcpUrl& address,
                                               std::string_view flag = "--listen-http");
    // As in etcd, 0.0.0.0 takes IPv6 too, unless one of `siblings` needs that port there. A Unix socket
    // replaces one at which nobody listens.
    [[nodiscard]] static Result<Listener> open(const EtcdUrl& url, std::span<const EtcdUrl> siblings,
                                               std::string_view flag);

    // Has the errors of open(), but never listens, so it takes no connection from the address's present
    // owner.
    [[nodiscard]] static Result<void> try_bind(const wire::TcpUrl& address, std::string_view flag);
    ~Listener();
    Listener(Listener&& other) noexcept;
    Listener& operator=(Listener&&) = delete;

    // Returns a non-blocking socket for each address.
    [[nodiscard]] std::span<const int> fds() const { return fds_; }

  private:
    Listener() = default;
    [[nodiscard]] static Result<Listener> bind_all(const wire::TcpUrl& address, std::string_view flag,
                                                   bool listens);

    [[nodiscard]] static Result<Listener> bind_unix(const std::string& path, std::string_view flag);

    std::vector<int> fds_;
    std::string socket_path_;  // The destructor removes this file.
};

}  // namespace kvbus::http
