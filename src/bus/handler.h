// What the loop hands its events to: the node in the daemon, a recorder in tests. All calls come from the
// loop thread. `now` is read for each call, so it never precedes the arrival of a frame: a lease that was
// renewed from an earlier time would expire early.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/time.h"
#include "node/ports.h"

namespace kvbus::bus {

class Handler {
  public:
    virtual ~Handler() = default;

    // The bytes are valid during the call, and may be anything.
    virtual void client_frame(Instant now, const node::Route& route, std::string_view body) = 0;
    // The same, but there is no time for it: too much waits already, of this client or of all.
    virtual void surplus_client_frame(Instant now, const node::Route& route, std::string_view body) = 0;
    virtual void peer_frame(Instant now, std::string_view frame, std::string_view key) = 0;  // the sender's
    // A message that did not even have the shape of a frame; it was dropped.
    virtual void bad_client_frame() = 0;
    virtual void bad_peer_frame() = 0;

    // The process of a peer that was connected is gone: its port refuses connections. Once for each time it
    // goes.
    virtual void peer_lost(Instant now, NodeId peer) = 0;

    // Of a node with keys only. The first is also asked now and then about each open connection.
    [[nodiscard]] virtual node::Admission admission(node::Port /*port*/, std::string_view /*key*/) const {
        return node::Admission::refused;
    }
    virtual void refused_connection(Instant /*now*/, node::Port /*port*/, std::string_view /*key*/,
                                    std::string_view /*host*/) {}
    // The public keys that other nodes may have as the cluster's, beside this node's own.
    [[nodiscard]] virtual std::span<const std::string> cluster_keys() const { return {}; }

    // Once after each round of events, and at deadline() at the latest.
    virtual void turn(Instant now) = 0;
    [[nodiscard]] virtual Instant deadline() const = 0;
};

}  // namespace kvbus::bus
