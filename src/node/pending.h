// What a node remembers of the requests that it has not answered yet.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/hash.h"
#include "base/queues/backlog_limit.h"
#include "base/queues/fair_queue.h"
#include "base/time.h"
#include "machine/command.h"
#include "node/clients/traffic.h"
#include "node/ports.h"
#include "wire/client_frames.h"
#include "wire/owned_command.h"

namespace kvbus::node {

// The sender of a request: a client of this node, or a node that forwarded the request.
struct Requester {
    Route route;           // of the client
    NodeId forwarded_by;   // none: a client of this node
    std::uint64_t id = 0;  // the client's request id, or the forwarding node's own
    wire::RequestType type = wire::RequestType::put;
    bool asks_once = false;     // forwarded, and no repeated frame asks for the same again
    bool is_anonymous = false;  // a gateway's client without a user; `by` is the gateway
    std::uint32_t hold = 0;     // of a watch (reads/watch_keep_alive.h); 0: none
    CredentialId by{};          // none: it came through a port without keys
    Ticket ticket{};            // none: it was forwarded
    // A gateway's client, as its wire::Bearer describes it. A forwarded write has only the connection.
    Blob gateways_client{};  // its host
    Blob certificate{};
    std::uint32_t connection = 0;
    std::uint32_t port = 0;
    [[nodiscard]] std::string_view host() const {
        return gateways_client.empty() ? route.host() : gateways_client.view();
    }
    [[nodiscard]] bool is_this_node() const {
        return type == wire::RequestType::use_token && route.address.empty();
    }
};

struct PendingWrite {
    Requester requester;
    Instant deadline;
    std::uint32_t bytes = 0;
    bool answered = false;        // its deadline passed; the command itself may still be applied
    bool may_be_applied = false;  // a copy was sent to another leader, and not refused for good
    bool was_unloaded = false;    // when it was dispatched; see WriteWindow
    Instant dispatched = never;   // `never` if it has bypassed the window

    [[nodiscard]] std::uint64_t cost() const { return bytes + request_overhead_cost; }
    [[nodiscard]] std::uint64_t window_cost() const { return dispatched == never ? 0 : cost(); }
};

// A write that has not entered this node's log.
struct QueuedWrite {
    wire::OwnedCommand command;
    PendingWrite write;
    Instant since{};  // when it joined the queue of Writes
};

// Requests of one connection share a flow. All those that one member forwards count as one host's.
[[nodiscard]] inline Flow flow_of(const Requester& requester) {
    if (requester.forwarded_by) return {requester.forwarded_by.value, requester.connection};
    return {hash_bytes(requester.host()), hash_bytes(requester.route.address.view()) + requester.connection};
}

}  // namespace kvbus::node
