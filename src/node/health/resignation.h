// Transfers leadership when the leader's disk is slow. Owned by the loop thread.
#pragma once

#include "node/health/succession.h"
#include "node/membership/members.h"
#include "node/node.h"
#include "node/replica.h"

namespace kvbus::node {

// Detects that entries commit long before the leader's own disk has them, which means that a majority is
// faster. Equally slow disks, or a stalled machine, do not count. Pure.
class DiskLag {
  public:
    // The disk is slow once consecutive lags of at least `lag_min` add up to `sum_max`.
    DiskLag(Duration lag_min, Duration sum_max) : lag_min_(lag_min), sum_max_(sum_max) {}

    [[nodiscard]] bool is_slow(Instant now, Index commit, Index durable);
    void forget() { *this = {lag_min_, sum_max_}; }

  private:
    Duration lag_min_;
    Duration sum_max_;
    Index commit_;
    Index awaited_;  // Zero while all committed entries are durable here.
    Instant since_{};
    Duration sum_{};
};

class Resignation {
  public:
    Resignation(const Config& config, Replica& replica, const Members& members)
        : config_(config), replica_(replica), members_(members) {}

    void turn(Instant now);

  private:
    const Config& config_;
    Replica& replica_;
    const Members& members_;
    DiskLag lag_{4 * config_.raft.heartbeat_interval, 6 * config_.raft.election_timeout_min};
    Succession succession_{config_.raft.election_timeout_min};
};

}  // namespace kvbus::node
