// Frames and sends messages to peers, and counts the traffic with each member. Owned by the loop thread.
#pragma once

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include "node/membership/founding_guard.h"
#include "node/node.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class Peers {
  public:
    Peers(const Config& config, const FoundingGuard& founding, Transport& transport,
          wire::NodeStatus& counters)
        : config_(config), founding_(founding), transport_(transport), counters_(counters) {}

    // A frame of this size may delay heartbeats enough to matter (raft/failure_detector.h).
    static constexpr std::size_t large_frame_bytes = 16 << 10;

    // Returns the size of the frame.
    std::size_t send(NodeId to, const wire::PeerBody& body, Lane lane = Lane::control) {
        ++counters_.peer_frames_out;
        const wire::PeerHeader header{.cluster = config_.cluster,
                                      .from = config_.self,
                                      .to = to,
                                      .log = founding_.identity_for(to, body)};
        const auto known = levels_.find(to);
        const machine::Level reads = known == levels_.end() ? machine::level_newest : known->second;
        std::string frame = wire::encode_peer_frame_for(reads, header, body);
        const std::size_t bytes = frame.size();
        if (wire::LinkStatus* link = link_to(to)) link->sent_bytes += bytes;
        transport_.send(to, std::move(frame), lane);
        return bytes;
    }

    void on_greeting(NodeId from, const wire::Greeting& greeting) {
        if (link_to(from) != nullptr) levels_[from] = greeting.reads;
    }

    // Returns null if the peer is not a member.
    [[nodiscard]] wire::LinkStatus* link_to(NodeId peer) {
        const auto link = std::ranges::find(counters_.links, peer, &wire::LinkStatus::peer);
        return link == counters_.links.end() ? nullptr : &*link;
    }

    void set_members(std::span<const Member> members) {
        std::erase_if(counters_.links, [&](const wire::LinkStatus& link) {
            return std::ranges::count(members, link.peer, &Member::id) == 0;
        });
        std::erase_if(levels_, [&](const auto& each) { return link_to(each.first) == nullptr; });
        for (const Member& member : members)
            if (member.id != config_.self && link_to(member.id) == nullptr)
                counters_.links.push_back({member.id});
    }

  private:
    const Config& config_;
    const FoundingGuard& founding_;
    Transport& transport_;
    wire::NodeStatus& counters_;
    std::map<NodeId, machine::Level> levels_;  // The members have announced these.
};

}  // namespace kvbus::node
