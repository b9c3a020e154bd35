// Limits the writes that a member has proposed or forwarded, and not yet applied. The others wait in its
// queue, where they can still be reordered or dropped. Pure; owned by the loop thread.
//
// The window is what the cluster has completed within the latency target. It therefore doubles with each
// round trip while writes are faster than the target, and shrinks while they are slower, whichever resource
// is short. Distant members and slow disks raise the target, to twice the latency of writes that met no
// queue.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "base/time.h"

namespace kvbus::node {

class WriteWindow {
  public:
    // A heartbeat may wait behind a window of entries, so the target is a part of the election timeout.
    WriteWindow(Duration election_timeout, std::uint64_t cost_min)
        : cost_min_(cost_min),
          target_min_(election_timeout / 4),
          target_max_(2 * election_timeout),
          target_(target_min_) {}

    [[nodiscard]] std::uint64_t limit(Instant now) const { return cost_min_ + completed_lately(now); }
    // What the next write will take. One stall does not count in full.
    [[nodiscard]] Duration expected_latency() const { return std::min(latency_, 2 * target_); }

    // `was_unloaded`: less than cost_min was in flight before the write. That must hold for all writes that
    // complete together, since the first write of a large batch takes as long as the last.
    void note_completed(Instant now, std::uint64_t cost, Instant dispatched, bool was_unloaded) {
        if (now != completed_at_) {
            if (std::exchange(were_all_unloaded_, true)) adjust_target(completed_at_);
            completed_ = completed_lately(now);
            latency_ = now - dispatched;
            service_time_ = std::min(latency_, now - std::exchange(completed_at_, now));
        }
        were_all_unloaded_ = were_all_unloaded_ && was_unloaded;
        // A batch that took longer than the target counts in part, or the next batch would be as large.
        completed_ += service_time_ <= target_ ? cost
                                               : cost * static_cast<std::uint64_t>(target_.count()) /
                                                     static_cast<std::uint64_t>(service_time_.count());
    }

  private:
    [[nodiscard]] std::uint64_t completed_lately(Instant now) const {
        if (now <= completed_at_) return completed_;
        const auto target = static_cast<double>(target_.count());
        return static_cast<std::uint64_t>(static_cast<double>(completed_) * target /
                                          (target + static_cast<double>((now - completed_at_).count())));
    }

    // The first writes of a burst delay each other, so the lowest latency of several periods counts.
    void adjust_target(Instant now) {
        if (period_end_ == Instant{}) unloaded_latencies_.fill(latency_);
        if (now >= period_end_) {
            period_end_ = now + target_min_;
            std::shift_right(unloaded_latencies_.begin(), unloaded_latencies_.end(), 1);
            unloaded_latencies_.front() = latency_;
        }
        unloaded_latencies_.front() = std::min(unloaded_latencies_.front(), latency_);
        target_ = std::clamp(2 * std::ranges::min(unloaded_latencies_), target_min_, target_max_);
    }

    std::uint64_t cost_min_;
    Duration target_min_;
    Duration target_max_;
    Duration target_;
    Duration latency_{};
    Duration service_time_{};                       // of the writes that completed last
    std::array<Duration, 4> unloaded_latencies_{};  // of the last periods that had any, the latest first
    Instant period_end_{};
    std::uint64_t completed_ = 0;  // as of completed_at_; it fades within about the target
    Instant completed_at_{};
    bool were_all_unloaded_ = false;  // the writes that completed then
};

}  // namespace kvbus::node
