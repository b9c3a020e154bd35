// A node that starts with an empty disk. It may be new, or may have lost its disk, with votes and entries
// that other nodes count on: its vote could then elect a leader that lacks acknowledged writes. So until a
// leader has sent it entries, it votes only for a candidate with an empty log or, having heard all other
// voters, for the one with the latest log. A witness has its own rules (raft/witness.h). Owned by the loop
// thread.
#pragma once

#include <map>

#include "base/time.h"
#include "raft/core.h"
#include "raft/message.h"

namespace kvbus::node {

class Newcomer {
  public:
    Newcomer(const raft::Config& config, const raft::Boot& boot);

    [[nodiscard]] bool has_nothing() const { return is_new_; }

    // Whether the message is a vote request that must stay unanswered.
    [[nodiscard]] bool passes_over(Instant now, NodeId from, const raft::Message& message,
                                   const raft::Membership& membership);

    // A node that stores a vote, an entry or a snapshot is new no longer.
    void will_store(const raft::Write& write);

  private:
    struct Request {
        raft::EntryId last;  // The candidate's log ends here.
        Instant at;
    };
    NodeId self_;
    bool is_new_;
    Duration request_age_max_;  // A voter without a leader campaigns several times within this time.
    std::map<NodeId, Request> requests_;  // Keeps each voter's latest request.
};

}  // namespace kvbus::node
