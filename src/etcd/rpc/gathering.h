// When many clients call at once, their calls wait for each other and go to the cluster together. A round of
// the nodes costs the same wake-ups and syncs for ten calls as for a hundred. Pure.
//
// The *crowd* is the most calls that were here at once lately. Calls go when three quarters of a crowd wait,
// so clients that call again at once never wait for the clock. A small crowd does not wait at all.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "base/time.h"

namespace kvbus::etcd {

class Gathering {
  public:
    static constexpr std::size_t crowd_min = 16;
    static constexpr Duration wait_max = std::chrono::milliseconds{3};
    static constexpr Duration crowd_lasts = std::chrono::milliseconds{100};  // to twice that

    // Once in each turn. True: the calls that wait are to go.
    [[nodiscard]] bool is_over(Instant now, std::size_t waiting, std::size_t under_way) {
        if (now >= period_end_) {
            peak_before_ = now < period_end_ + crowd_lasts ? peak_ : 0;
            peak_ = 0;
            period_end_ = now + crowd_lasts;
        }
        peak_ = std::max(peak_, waiting + under_way);
        const std::size_t crowd = std::max(peak_, peak_before_);
        deadline_ = std::min(deadline_, now + wait_max);
        if (waiting > 0 && crowd >= crowd_min && waiting < crowd * 3 / 4 && now < deadline_) return false;
        deadline_ = never;
        return true;
    }

    [[nodiscard]] Instant deadline() const { return deadline_; }

  private:
    std::size_t peak_ = 0;
    std::size_t peak_before_ = 0;
    Instant period_end_{};
    Instant deadline_ = never;
};

}  // namespace kvbus::etcd
