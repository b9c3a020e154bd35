// Asks the tunnel that serves --socket-dir to listen at the socket of a route. Any thread.
#pragma once

#include "wire/socket_directory.h"

namespace kvbus::bus {

// Never blocks. The request is lost when the tunnel is behind, so repeat it while connecting fails.
void request_route(const wire::SocketDirectory& sockets, const wire::TunnelRoute& route);

}  // namespace kvbus::bus
