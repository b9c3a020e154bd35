// Estimates how long a request may have waited in its socket, because the process was frozen or starved.
// Pure; owned by the loop thread.
#pragma once

#include <chrono>

#include "base/time.h"

namespace kvbus::etcd {

class StallTracker {
  public:
    // Call it at each tick and request. Returns the earliest time at which a request may have arrived.
    Instant note_running(Instant now) {
        if (last_ != never && now - last_ > stall_min) {
            if (last_ >= backlog_until_) stalled_at_ = last_;
            backlog_until_ = now + stall_min;
        }
        last_ = now;
        return now < backlog_until_ ? stalled_at_ : now;
    }

  private:
    static constexpr Duration stall_min = std::chrono::milliseconds{400};  // Must exceed tick_interval.

    Instant last_ = never;
    Instant stalled_at_{};
    Instant backlog_until_{};
};

}  // namespace kvbus::etcd
