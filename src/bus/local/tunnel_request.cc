#include "bus/local/tunnel_request.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace kvbus::bus {

void request_route(const wire::SocketDirectory& sockets, const wire::TunnelRoute& route) {
    sockaddr_un tunnel{.sun_family = AF_UNIX};
    sockets.path_of(wire::tunnel_socket).copy(tunnel.sun_path, wire::socket_path_bytes_max);
    const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) return;
    const std::string text = route.text();
    sendto(fd, text.data(), text.size(), 0, reinterpret_cast<const sockaddr*>(&tunnel), sizeof tunnel);
    close(fd);
}

}  // namespace kvbus::bus
