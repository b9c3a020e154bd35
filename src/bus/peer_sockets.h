// The socket types between nodes. Releases before 0.4.0 have PUSH and PULL, which cannot connect to DEALER
// and ROUTER, so a cluster changes over at machine::level_dealer_router.
#pragma once

#include <cstdint>

namespace kvbus::bus {

enum class PeerSockets : std::uint8_t {
    push_pull,  // The cluster is below that level.
    // A node without data does not know the level. It begins with DEALER and ROUTER, and falls back to
    // push_pull at the first sign of an older release: a peer that listens with PULL, or a failed handshake
    // at its port.
    tentative,
    dealer_router,  // The cluster has reached that level.
};

}  // namespace kvbus::bus
