// A follower's estimate of its leader's monotonic clock, from the stamps of greetings. With it the leader
// sees how long a forwarded write was on its way, which may be seconds after a cut. Only liveness depends on
// the estimate. Owned by the loop thread.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"
#include "node/membership/stamp.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class LeaderClock {
  public:
    // A late greeting makes the leader's clock seem behind, so the highest estimate counts.
    void on_greeting(Instant now, const wire::Greeting& greeting) {
        if (!greeting.reply_wanted || greeting.stamp_us == 0) return;  // A reply has this node's own stamp.
        const std::uint64_t drift = (stamp_of(now) - stamp_of(heard_)) / drift_divisor;
        const bool is_known = stamp_ != 0 && process_ == greeting.process;
        stamp_ = std::max(greeting.stamp_us, is_known ? at(now) - drift : 0);
        process_ = greeting.process;
        heard_ = now;
    }

    // Returns 0 before the first greeting.
    [[nodiscard]] std::uint64_t at(Instant now) const {
        return stamp_ == 0 ? 0 : stamp_ + (stamp_of(now) - stamp_of(heard_));
    }

  private:
    static constexpr std::uint64_t drift_divisor = 100;  // The estimate follows a clock that is 1 % slower.

    std::uint64_t stamp_ = 0;  // as of heard_
    std::uint64_t process_ = 0;
    Instant heard_{};
};

}  // namespace kvbus::node
