// Whether the loop may yield its core between two turns. Pure; owned by the loop thread.
//
// The node's own threads give the core back soon. A process that only computes keeps it for a whole time
// slice, and the loop would get one turn for each of them. So long yields may take only a share of the time.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/time.h"

namespace kvbus::bus {

class YieldBudget {
  public:
    [[nodiscard]] bool allows(Instant now) const { return refilled_ <= now + burst * time_per_yielded; }

    void yielded(Instant from, Instant to) {
        const Duration took = to - from;
        if (took > free_max) refilled_ = std::max(refilled_, from) + std::min(took, burst) * time_per_yielded;
    }

  private:
    static constexpr Duration free_max = std::chrono::milliseconds{2};
    static constexpr Duration burst = std::chrono::milliseconds{20};  // also bounds what a SIGSTOP costs
    static constexpr int time_per_yielded = 4;

    Instant refilled_{};  // a token bucket in the form of one time
};

}  // namespace kvbus::bus
