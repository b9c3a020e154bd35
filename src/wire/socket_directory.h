// The Unix sockets of a member that has no native TCP port. Only the owner of the directory can connect, and
// the socket that a client uses identifies the client. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/hash.h"
#include "wire/tcp_url.h"

namespace kvbus::wire {

// The node listens at these. The first three names are also node::Route::key() of their clients.
constexpr std::string_view root_socket = "root";
constexpr std::string_view gateway_socket = "gateway";
constexpr std::string_view joiner_socket = "joiner";  // may list the members, and claim an announced one
constexpr std::string_view peer_socket = "peer";

// The tunnel listens here for datagrams with TunnelRoute::text(). It then listens at that route's own socket.
constexpr std::string_view tunnel_socket = "tunnel";

constexpr std::string_view ipc_scheme = "ipc://";
constexpr std::size_t socket_path_bytes_max = 107;  // sockaddr_un sets this limit.

// A way through the tunnel to a socket of another node.
struct TunnelRoute {
    std::string_view socket;  // peer_socket or joiner_socket
    TcpUrl node;

    [[nodiscard]] std::string text() const { return std::string(socket) + " " + text_of(node); }
    [[nodiscard]] std::string own_socket() const { return "to-" + std::to_string(hash_bytes(text())); }
};

struct SocketDirectory {
    static constexpr std::size_t path_bytes_max = socket_path_bytes_max - 24;  // Leaves space for each name.

    std::string path;

    [[nodiscard]] std::string path_of(std::string_view socket) const {
        return path + "/" + std::string(socket);
    }
    [[nodiscard]] std::string url_of(std::string_view socket) const {
        return std::string(ipc_scheme) + path_of(socket);
    }
};

}  // namespace kvbus::wire
