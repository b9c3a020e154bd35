// Decides whether a learner can vote without delaying commits (Raft thesis, 4.2.1). A round ends when the
// learner has synced what the log held at the round's start. A learner keeps up if a round takes less than an
// election timeout, and its lag in bytes is within a limit. Owned by the loop thread.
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

    // A leader with learners calls this in each iteration.
    void update(Instant now, const raft::Core& core, const raft::Status& status);
    // `last` is the end of the leader's log. `lag_bytes` is empty if the lag exceeds the log in memory.
    void update(Instant now, const raft::FollowerStatus& learner, Index last,
                std::optional<std::uint64_t> lag_bytes);
    void reset() { learners_.clear(); }

    [[nodiscard]] bool keeps_up(NodeId learner) const;

  private:
    struct Learner {
        Index round_end{};  // Zero while the learner lacks nothing.
        Instant round_began{};
        bool is_quick = false;
        bool is_near = false;
    };

    Duration round_max_;
    std::uint64_t lag_bytes_max_;
    std::map<NodeId, Learner> learners_;
};

}  // namespace kvbus::node
