// How much work may wait in a queue: a few seconds' worth at the rate at which the queue is served. So a
// burst is slow but succeeds, and a lasting overload leaves little behind. Pure; owned by one thread.
//
// There is no limit until the rate has been steady. A stalled disk or an election therefore refuses nothing.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "base/time.h"

namespace kvbus {

// What a request costs beside its bytes, in memory and in processor time.
constexpr std::uint64_t request_overhead_cost = 1 << 10;

class BacklogLimit {
  public:
    static constexpr std::uint64_t burst_seconds = 4;
    // This applies while work is being refused. It is worked off within 5 s beside a load of 60 %.
    static constexpr std::uint64_t overload_seconds = 2;

    void note_served(std::uint64_t cost) { served_ += cost; }
    void note_empty() { *this = {}; }

    // Call it several times a second while work is queued. The caller refuses what is queued above the
    // result.
    [[nodiscard]] std::uint64_t queue_max(Instant now, std::uint64_t queued, std::uint64_t in_flight) {
        measure(now);
        if (rate_ == 0) return UINT64_MAX;
        const auto limit = [&] {
            const std::uint64_t all = rate_ * (now <= overloaded_until_ ? overload_seconds : burst_seconds);
            return all -
                   std::min(in_flight, all / 2);  // Callers with little in the queue must keep their place.
        };
        if (queued > limit()) overloaded_until_ = now + period;
        return limit();
    }

  private:
    static constexpr Duration period = std::chrono::seconds{1};

    void measure(Instant now) {
        if (period_start_ == never) {
            period_start_ = now;
            served_ = 0;
        }
        if (now - period_start_ < period) return;
        const auto milliseconds = static_cast<std::uint64_t>(to_milliseconds(now - period_start_));
        const std::uint64_t latest = std::exchange(served_, 0) * 1000 / milliseconds;
        const std::uint64_t previous = std::exchange(latest_rate_, latest);
        const std::uint64_t higher = std::max(latest, previous);
        if (higher < 2 * std::min(latest, previous)) rate_ = higher;
        period_start_ = now;
    }

    Instant period_start_ = never;
    std::uint64_t served_ = 0;  // in this period
    std::uint64_t latest_rate_ = 0;
    std::uint64_t rate_ = 0;  // per second, when two periods last agreed; 0: none have
    Instant overloaded_until_{};
};

}  // namespace kvbus
