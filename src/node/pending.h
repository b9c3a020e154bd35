// What a node remembers of the requests that it has not answered yet.
#pragma once

#include <cstdint>

#include "base/time.h"
#include "machine/command.h"
#include "node/clients/traffic.h"
#include "node/ports.h"
#include "wire/client_frames.h"

namespace kvbus::node {

// The sender of a request: a client of this node, or a node that forwarded the request.
struct Asker {
    Route route;           // of the client
    NodeId forwarded_by;   // none: a client of this node
    std::uint64_t id = 0;  // the client's request id, or the forwarding node's own
    wire::RequestType type = wire::RequestType::put;
    bool asks_once = false;  // forwarded, and no repeated frame asks for the same again
    CredentialId by{};       // none: it came through a port without keys
    Ticket ticket{};         // none: it was forwarded
};

struct PendingWrite {
    Asker asker;
    Instant deadline;
    std::uint32_t bytes = 0;
    bool answered = false;        // its deadline passed; the command itself may still be applied
    bool may_be_applied = false;  // a copy was sent to another leader, and not refused for good
};

}  // namespace kvbus::node
