// A leader's cluster time: the last time it knew of, plus the monotonic time since it took over. The clock
// pauses without a leader, and ignores the wall clock. It also ignores what this node measured in earlier
// terms, since other leaders may have renewed leases by an earlier time.
#pragma once

#include <algorithm>

#include "base/mutant.h"
#include "base/time.h"
#include "machine/machine.h"

namespace kvbus::node {

class ClusterClock {
  public:
    // `time` is the last committed time, or a later one from a notice (leases/clock_notices.h).
    void start(Instant now, machine::ClusterTime time) {
        started_ = now;
        base_ = time;
        pause_at_ = never;
        if (mutated(Mutant::lease_on_wall_clock)) base_ = now.time_since_epoch();
    }
    // The clock pauses at `limit`, unless a later call moves that. Time spent paused is never made up for.
    void run_until(Instant now, Instant limit) {
        if (now > pause_at_) started_ += now - pause_at_;
        pause_at_ = std::max(now, limit);
    }
    [[nodiscard]] machine::ClusterTime at(Instant now) const {
        return base_ + (std::min(now, pause_at_) - started_);
    }
    // Returns the instant at which the clock shows `time`, which may have passed.
    [[nodiscard]] Instant when(machine::ClusterTime time) const {
        return time == machine::ClusterTime::max() ? never : started_ + (time - base_);
    }

  private:
    Instant started_{};
    Instant pause_at_ = never;
    machine::ClusterTime base_{};
};

}  // namespace kvbus::node
