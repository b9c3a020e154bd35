// Transfers leadership to the member with the highest leader-priority, once that member has been healthy and
// current for Config::preference_wait, and has reached all members that the leader hears. Loop thread.
//
// Leadership does not flap: a restart begins the wait anew, and the wait doubles each time that the member
// fails to take over, or loses its leadership soon. A leader that an operator has chosen keeps its term.
#pragma once

#include <cstdint>
#include <map>

#include "node/membership/members.h"
#include "node/node.h"
#include "node/replica.h"

namespace kvbus::node {

class PreferredLeader {
  public:
    PreferredLeader(const Config& config, Replica& replica, const Members& members)
        : config_(config), replica_(replica), members_(members) {}

    void turn(Instant now);  // A leader's heartbeats cause enough turns.
    void on_leader(Instant now, NodeId leader);
    void keep_this_term() { kept_term_ = replica_.role.term; }

  private:
    struct Candidate {
        std::uint64_t process = 0;
        Instant healthy_since;
    };
    [[nodiscard]] bool is_healthy(const raft::FollowerStatus& follower) const;
    [[nodiscard]] Duration wait_for(NodeId member) const;
    void count_failure(NodeId member);

    const Config& config_;
    Replica& replica_;
    const Members& members_;

    Instant next_check_{};
    Index last_at_check_;  // A current member has this entry by the next check.
    std::map<NodeId, Candidate> candidates_;
    NodeId chosen_;  // The last check has begun a transfer to this member.
    Term kept_term_;
    NodeId leader_;
    Instant leader_since_{};
    std::map<NodeId, int> failures_;
};

}  // namespace kvbus::node
