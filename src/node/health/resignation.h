// A leader hands over when its process is to stop, and when its disk holds it back. Owned by the loop thread.
//
// A leader's disk is slow when entries are committed long before it has them itself: a majority of the others
// is faster then. Disks that are all slow, or a machine that stalls, move nothing.
#pragma once

#include <optional>

#include "node/health/succession.h"
#include "node/membership/members.h"
#include "node/node.h"
#include "node/replica.h"

namespace kvbus::node {

// Pure.
class DiskLag {
  public:
    // A lag counts from `lag_min` on. The disk is slow once such lags add up to `sum_max`, with no quick
    // sync between.
    DiskLag(Duration lag_min, Duration sum_max) : lag_min_(lag_min), sum_max_(sum_max) {}

    [[nodiscard]] bool is_slow(Instant now, Index commit, Index durable);
    void forget() { *this = {lag_min_, sum_max_}; }

  private:
    Duration lag_min_;
    Duration sum_max_;
    Index commit_;   // at the last call
    Index awaited_;  // none: the disk has all that is committed
    Instant since_{};
    Duration sum_{};
};

class Resignation {
  public:
    Resignation(const Config& config, Replica& replica, const Members& members)
        : config_(config), replica_(replica), members_(members) {}

    void turn(Instant now);

    void begin_to_stop(Instant now);
    // Another node leads, or there is no use in waiting for that.
    [[nodiscard]] bool may_stop(Instant now) const;
    [[nodiscard]] Instant deadline() const { return stop_at_; }

  private:
    [[nodiscard]] bool hand_over(Instant now, Succession& succession, std::string_view why);

    const Config& config_;
    Replica& replica_;
    const Members& members_;
    DiskLag lag_{4 * config_.raft.heartbeat_interval, 6 * config_.raft.election_timeout_min};
    Succession for_slow_disk_{config_.raft.election_timeout_min};
    Instant stop_at_ = never;
};

}  // namespace kvbus::node
