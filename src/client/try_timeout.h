// How long a session waits for one try of a request, derived from recent response times. Pure.
//
// The timeout rises at once and halves with each fast reply, so that a single stall does not slow down later
// failovers.
#pragma once

#include <algorithm>

#include "base/time.h"

namespace kvbus::client {

class TryTimeout {
  public:
    explicit TryTimeout(Duration minimum) : minimum_(minimum) {}

    void add_sample(Duration response_time) {
        estimate_ = std::min(std::max(response_time, estimate_ / 2), minimum_ * growth_max / margin);
    }
    [[nodiscard]] Duration response_time() const { return estimate_; }
    [[nodiscard]] Duration value() const { return std::max(minimum_, margin * estimate_); }

  private:
    static constexpr int margin = 4;  // a forwarded write takes up to three times as long as a read
    static constexpr int growth_max = 5;

    Duration minimum_;
    Duration estimate_{};
};

}  // namespace kvbus::client
