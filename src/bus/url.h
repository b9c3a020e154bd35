// Addresses as sockets want them. Values; any thread.
#pragma once

#include <optional>

#include <sys/socket.h>

#include "wire/tcp_url.h"

namespace kvbus::bus {

using wire::TcpUrl;

struct SocketAddress {
    sockaddr_storage storage{};
    socklen_t length = 0;
};

// None when the host is a name: base/resolver.h looks those up.
[[nodiscard]] std::optional<SocketAddress> socket_address(const TcpUrl& url);

}  // namespace kvbus::bus
