// Detects that an empty or outdated data directory lacks committed entries that this member may have
// acknowledged. The member then helps no candidate without them, including itself. Owned by the loop thread.
#pragma once

#include <algorithm>

#include "node/membership/newcomer.h"
#include "raft/core.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class LostEntries {
  public:
    LostEntries(const raft::Core& core, const Newcomer& newcomer) : core_(core), newcomer_(newcomer) {}

    // The commit index of a heartbeat never exceeds what its receiver has acknowledged.
    void observe(const wire::PeerFrame& frame) {
        if (!frame.header.log) return;
        const auto* message = std::get_if<raft::Message>(&frame.body);
        const auto* heartbeat = message != nullptr ? std::get_if<raft::Heartbeat>(&message->body) : nullptr;
        if (newcomer_.has_nothing()) {
            committed_elsewhere_ = std::max(committed_elsewhere_, frame.header.log->commit);
            was_member_ = was_member_ || (heartbeat != nullptr && heartbeat->commit);
        } else if (heartbeat != nullptr) {
            acknowledged_ = std::max(acknowledged_, heartbeat->commit);
        }
    }

    // Unlike the other evidence, this ends when an operator empties the witness to found the cluster anew.
    void observe_witness(const wire::PeerFrame& frame) {
        if (frame.header.log) committed_at_witness_ = frame.header.log->commit;
    }

    [[nodiscard]] bool has_lost_all() const { return was_member_ && newcomer_.has_nothing(); }
    [[nodiscard]] bool is_old_copy() const { return core_.last() < acknowledged_; }

    [[nodiscard]] bool must_ignore(const raft::Message& message) const {
        const Index committed =
            newcomer_.has_nothing() ? std::max(committed_elsewhere_, committed_at_witness_) : acknowledged_;
        if (core_.last() >= committed) return false;
        if (const auto* request = std::get_if<raft::VoteRequest>(&message.body))
            return request->last.index < committed;
        return std::holds_alternative<raft::VoteReply>(message.body) ||
               std::holds_alternative<raft::WitnessVote>(message.body);
    }

  private:
    const raft::Core& core_;
    const Newcomer& newcomer_;
    Index committed_elsewhere_;
    Index committed_at_witness_;
    Index acknowledged_;
    bool was_member_ = false;
};

}  // namespace kvbus::node
