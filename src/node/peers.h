// Sends messages to other nodes, each in a frame with this node's header. Owned by the loop thread.
#pragma once

#include "node/node.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class Peers {
  public:
    Peers(const Config& config, Transport& transport, wire::NodeStatus& counters)
        : config_(config), transport_(transport), counters_(counters) {}

    void send(NodeId to, const wire::PeerBody& body, Lane lane = Lane::control) {
        ++counters_.peer_frames_out;
        const wire::PeerHeader header{.cluster = config_.cluster, .from = config_.self, .to = to};
        transport_.send(to, wire::encode_peer_frame(header, body), lane);
    }

  private:
    const Config& config_;
    Transport& transport_;
    wire::NodeStatus& counters_;
};

}  // namespace kvbus::node
