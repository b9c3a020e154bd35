// Chooses the voter that is to lead in the place of a node that stops, or whose disk is full or slow. Pure.
//
// Leadership does not flap. A successor must report enough room, and a node that fell below its floor reports
// that only when it has clearly more (alarms.h): each change of leader takes a disk that filled up by as
// much. A voter that is far behind is not chosen, since all writes would wait for it.
#pragma once

#include <optional>

#include "raft/core.h"

namespace kvbus::node {

class Succession {
  public:
    // `attempt`: how long one may take. After one that failed writes are let through for some time.
    explicit Succession(Duration attempt) : attempt_(attempt) {}

    // Whom to hand over to now, if anybody.
    [[nodiscard]] std::optional<NodeId> next(Instant now, const raft::Status& status,
                                             const raft::Membership& membership);

    [[nodiscard]] bool is_under_way(Instant now) const { return now < until_; }

  private:
    Duration attempt_;
    Instant until_{};
    Instant next_try_{};
};

}  // namespace kvbus::node
