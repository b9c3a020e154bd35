// The Unix sockets of a member that has no native TCP port. Only the owner of the directory can connect, and
// the socket that a client uses identifies the client. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace kvbus::wire {

// The node listens at these. The first three names are also node::Route::key() of their clients.
constexpr std::string_view root_socket = "root";
constexpr std::string_view gateway_socket = "gateway";
constexpr std::string_view joiner_socket = "joiner";  // may list the members, and claim an announced one
constexpr std::string_view peer_socket = "peer";

constexpr std::string_view ipc_scheme = "ipc://";
constexpr std::size_t socket_path_bytes_max = 107;  // sockaddr_un sets this limit.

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
