// Notices a client that has stopped reading, so that it does not hold memory or history for ever. Pure.
#pragma once

#include <utility>

#include "base/time.h"

namespace kvbus::etcd {

constexpr Duration reply_stall_max = std::chrono::minutes{1};

class StallTimer {
  public:
    void note_progress() { has_progressed_ = true; }

    // Call this at each tick.
    [[nodiscard]] bool has_expired(Instant now) {
        if (std::exchange(has_progressed_, false)) deadline_ = now + reply_stall_max;
        return now > deadline_;
    }

  private:
    bool has_progressed_ = true;
    Instant deadline_ = never;
};

}  // namespace kvbus::etcd
