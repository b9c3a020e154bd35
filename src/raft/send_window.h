// How many bytes of entries a leader may have sent to one follower without an acknowledgement. Pure.
//
// A fixed window would either limit a distant follower to one window per round trip, or fill a narrow link
// with a queue that heartbeats must wait behind. So the window grows to what the follower has acknowledged
// within about three heartbeat intervals, which is less than the silence that counts as a failure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "raft/types.h"

namespace kvbus::raft {

class SendWindow {
  public:
    // The reserve on a follower's disk covers no more than Config::uncommitted_bytes_max.
    [[nodiscard]] std::uint64_t bytes(const Config& config) const {
        const std::uint64_t bytes_min = config.follower_window_bytes;
        return std::max(bytes_min, std::min({recent_bytes_, 2 * bytes_min, config.uncommitted_bytes_max}));
    }

    void note_acknowledged(const Config& config, Instant now, std::uint64_t bytes) {
        const Duration period = 3 * config.heartbeat_interval;
        const Duration elapsed = std::max(now - updated_, Duration{});
        const double kept =
            static_cast<double>(period.count()) / static_cast<double>((period + elapsed).count());
        recent_bytes_ = static_cast<std::uint64_t>(static_cast<double>(recent_bytes_) * kept) + bytes;
        updated_ = now;
    }

  private:
    std::uint64_t recent_bytes_ = 0;  // Fades with time; at a steady rate, it is the bytes of one period.
    Instant updated_{};
};

}  // namespace kvbus::raft
