// What a leader does about followers that are behind (raft/health.h). Owned by the loop thread.
//
// A follower sets the writers' pace (catch_up_pace.h) while it catches up after a failure or a join, while
// its link is full, while a witness stands in for it, and while it waits for its vote. A voter whose disk is
// slower than a quorum of the others sets no pace: one slow disk must not slow the cluster down.
#pragma once

#include <map>

#include "node/membership/members.h"
#include "node/node.h"
#include "node/replica.h"
#include "node/replication/catch_up_pace.h"

namespace kvbus::node {

class Followers {
  public:
    Followers(const Config& config, const Replica& replica, const Members& members)
        : config_(config), replica_(replica), members_(members) {}

    void turn(Instant now);  // Call it before the writes of an iteration are dispatched.
    void leader_changed() { pace_ = {}; }

    // Whether a learner can vote without delaying commits (Raft thesis, 4.2.1).
    [[nodiscard]] bool may_get_vote(const raft::FollowerStatus& learner) const;
    // Somebody has asked for that, and will ask again.
    void note_promotion_wanted(Instant now, NodeId learner);

    [[nodiscard]] CatchUpPace& pace() { return pace_; }
    void add_figures(Instant now, wire::NodeStatus& status) const;

  private:
    void log_awaited(Instant now);
    [[nodiscard]] bool awaits_vote(NodeId member) const;
    [[nodiscard]] bool sets_pace(const raft::FollowerStatus& follower) const;

    const Config& config_;
    const Replica& replica_;
    const Members& members_;

    CatchUpPace pace_;
    NodeId logged_;  // The log has said that writes wait for this member.
    std::map<NodeId, Instant> promotions_wanted_until_;
};

}  // namespace kvbus::node
