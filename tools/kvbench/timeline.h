// Throughput and latency over time, for a plot. No clock, no lock. Memory is bounded: when a run outgrows
// the intervals, each two of them become one.
#pragma once

#include <cstddef>
#include <vector>

#include "base/histogram.h"
#include "base/time.h"

namespace kvbus::bench {

struct Sample {
    Duration at{};  // the middle of its interval, since the window began
    double ops_per_second = 0;
    Duration p50{}, p99{}, max{};  // 0 when no operation ended
};

class Timeline {
  public:
    static constexpr std::size_t intervals_max = 128;

    explicit Timeline(Duration interval) : interval_(interval) {}

    void record(Duration ended_at, Duration latency);
    // Returns a sample for each complete interval of the window, including idle intervals.
    [[nodiscard]] std::vector<Sample> samples(Duration window);

  private:
    Histogram& grow_to(Duration at);

    Duration interval_;
    std::vector<Histogram> latencies_;
};

}  // namespace kvbus::bench
