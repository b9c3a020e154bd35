// How long the syncs of the log take. The disk thread measures, and any thread reads, without a lock.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>

#include "base/latencies.h"

namespace kvbus::storage {

class SyncMeter {
  public:
    void begin(Instant now) { begun_.store(now, relaxed); }

    void end(Instant now) {
        const Duration took = now - begun_.exchange(never, relaxed);
        counts_[bucket_of_latency(took)].fetch_add(1, relaxed);
        sum_us_.fetch_add(static_cast<std::uint64_t>(to_microseconds(took)), relaxed);
        const Duration before = average_.load(relaxed);
        average_.store(before + (took - before) / 8, relaxed);
    }

    void add_figures(Instant now, EndpointStatus& status) const {
        status.syncs = {sum_us_.load(relaxed), {counts_.begin(), counts_.end()}};
        const Duration recent = std::max(average_.load(relaxed), now - begun_.load(relaxed));
        status.sync_us = static_cast<std::uint64_t>(to_microseconds(recent));
    }

  private:
    static constexpr auto relaxed = std::memory_order_relaxed;

    std::atomic<Instant> begun_ = never;
    std::atomic<Duration> average_{};
    std::atomic<std::uint64_t> sum_us_ = 0;
    std::array<std::atomic<std::uint64_t>, Latencies::buckets> counts_{};
};

}  // namespace kvbus::storage
