// Which learners keep up with the leader, so that nothing waits for them once they vote. By time and bytes,
// in rounds (Raft's thesis, 4.2.1): a round ends when a learner has on its disk what the log held when the
// round began. A learner that keeps up takes no longer for one than an election does, and lacks no more than
// may be under way. Owned by the loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include <kvbus/types.h>

#include "base/time.h"
#include "raft/core.h"

namespace kvbus::node {

class CatchUp {
  public:
    CatchUp(Duration round_max, std::uint64_t lag_bytes_max)
        : round_max_(round_max), lag_bytes_max_(lag_bytes_max) {}

    // To be called in each turn of a leader that has learners.
    void look(Instant now, const raft::Core& core, const raft::Status& status);
    // Of one of them: the leader's log ends at `last`, and what the learner lacks of it takes so many bytes;
    // more than the leader has in memory when none are given.
    void look(Instant now, const raft::FollowerStatus& learner, Index last,
              std::optional<std::uint64_t> lag_bytes);
    void leads_anew() { learners_.clear(); }

    [[nodiscard]] bool keeps_up(NodeId learner) const;

  private:
    struct Learner {
        Index round_end{};  // none: there is no round, since it lacked nothing
        Instant round_began{};
        bool is_quick = false;
        bool is_near = false;
    };

    Duration round_max_;
    std::uint64_t lag_bytes_max_;
    std::map<NodeId, Learner> learners_;
};

}  // namespace kvbus::node
