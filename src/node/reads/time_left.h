// The machine knows the time of its last entry only, and an idle cluster has an entry every few seconds. This
// takes off what has passed at this node since. Owned by the loop thread.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/time.h"
#include "machine/machine.h"

namespace kvbus::node {

class TimeLeft {
  public:
    explicit TimeLeft(const machine::Machine& machine) : machine_(machine) {}

    void turn(Instant now) {
        now_ = now;
        if (machine_.time() == recorded_ && recorded_at_ != never) return;
        recorded_ = machine_.time();
        recorded_at_ = now;
    }

    // Never less than a millisecond of what was positive, since 0 and less mean other things.
    [[nodiscard]] std::chrono::milliseconds now_of(std::chrono::milliseconds recorded_left) const {
        using std::chrono::milliseconds;
        if (recorded_left <= milliseconds{0} || machine_.time() != recorded_ || recorded_at_ == never)
            return recorded_left;
        return std::max(milliseconds{1},
                        recorded_left - std::chrono::floor<milliseconds>(now_ - recorded_at_));
    }

  private:
    const machine::Machine& machine_;
    machine::ClusterTime recorded_{};
    Instant recorded_at_ = never;
    Instant now_{};
};

}  // namespace kvbus::node
