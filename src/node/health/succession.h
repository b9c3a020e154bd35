// Chooses the target of a leadership transfer. Pure.
//
// The target must report enough disk space, which has hysteresis (alarms.cc), so leadership does not flap. A
// voter that is far behind is not chosen, since all writes would wait for it.
#pragma once

#include <optional>

#include "raft/core.h"

namespace kvbus::node {

[[nodiscard]] bool can_take_over(const raft::FollowerStatus& follower, const raft::Status& status,
                                 const raft::Membership& membership);

// Returns the follower with the longest log among those that can take over.
[[nodiscard]] std::optional<NodeId> best_successor(const raft::Status& status,
                                                   const raft::Membership& membership);

class Succession {
  public:
    // `attempt` is the time that one transfer may take.
    explicit Succession(Duration attempt) : attempt_(attempt) {}

    [[nodiscard]] std::optional<NodeId> next(Instant now, const raft::Status& status,
                                             const raft::Membership& membership);

    [[nodiscard]] bool is_in_progress(Instant now) const { return now < until_; }

  private:
    Duration attempt_;
    Instant until_{};
    Instant next_try_{};
};

}  // namespace kvbus::node
