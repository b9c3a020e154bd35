// Corrects a remaining TTL by the local time since the last entry. The state machine only knows the time of
// that entry, which is seconds old in an idle cluster. Owned by the loop thread.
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

    // A positive TTL stays positive, because zero and negative values have special meanings.
    [[nodiscard]] std::chrono::milliseconds adjust(std::chrono::milliseconds recorded_left) const {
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
