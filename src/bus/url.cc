#include "bus/url.h"

#include <cstring>
#include <string>

#include <netdb.h>

namespace kvbus::bus {

std::optional<SocketAddress> socket_address(const TcpUrl& url) {
    addrinfo hints{};
    hints.ai_family = url.ipv6 ? AF_INET6 : AF_INET;
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = AI_NUMERICSERV | AI_NUMERICHOST;
    addrinfo* found = nullptr;
    if (getaddrinfo(url.host.c_str(), std::to_string(url.port).c_str(), &hints, &found) != 0)
        return std::nullopt;

    SocketAddress address;
    address.length = found->ai_addrlen;
    std::memcpy(&address.storage, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return address;
}

}  // namespace kvbus::bus
