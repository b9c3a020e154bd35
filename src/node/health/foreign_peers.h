// Tracks members of other clusters that greet this member, because of wrong settings or a reused address.
// Owned by the loop thread.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include <kvbus/types.h>

#include "base/time.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class ForeignPeers {
  public:
    static constexpr Duration remembered_for = std::chrono::seconds{30};

    void greeted(Instant now, NodeId from, const wire::Greeting& greeting);
    void forget(NodeId node);
    [[nodiscard]] bool contains(NodeId node) const;

    // Returns whether names() has changed. Call it in each iteration.
    [[nodiscard]] bool take_changed(Instant now);
    [[nodiscard]] Instant deadline() const { return deadline_; }

    // Lists the recently heard peers, as in "n1 (tcp://10.0.0.1:4371), n2 (tcp://10.0.0.2:4371)".
    [[nodiscard]] std::string names() const;

  private:
    struct Peer {
        NodeId id;
        std::string name;  // Includes the address.
        Instant heard;
    };
    std::vector<Peer> heard_;
    bool has_changed_ = false;
    Instant deadline_ = never;  // The first peer expires at this time.
};

}  // namespace kvbus::node
