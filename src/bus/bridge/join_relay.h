// A node that joins is a client of a member, through that member's peer port. On each side, the thread of the
// handshake stays to copy the few frames between the Stream and a FramePipe.
#pragma once

#include <memory>

#include "bus/bridge/network.h"
#include "bus/local/local_port.h"

namespace kvbus::bus {

// Does not block.
[[nodiscard]] std::shared_ptr<FramePipe> dial_as_joiner(Network& network, const wire::TcpUrl& member,
                                                        Duration handshake_timeout);
// Returns when either side has closed.
void serve_joiner(std::unique_ptr<Stream> stream, LocalListener& node, Duration handshake_timeout);

}  // namespace kvbus::bus
