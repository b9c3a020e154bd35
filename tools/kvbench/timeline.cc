#include "kvbench/timeline.h"

#include <algorithm>
#include <utility>

namespace kvbus::bench {

Histogram& Timeline::grow_to(Duration at) {
    while (static_cast<std::size_t>(at / interval_) >= intervals_max) {
        std::vector<Histogram> merged((latencies_.size() + 1) / 2);
        for (std::size_t i = 0; i < latencies_.size(); ++i)
            merged[i / 2].add(latencies_[i]);
        latencies_ = std::move(merged);
        interval_ *= 2;
    }
    const auto index = static_cast<std::size_t>(at / interval_);
    if (index >= latencies_.size()) latencies_.resize(index + 1);
    return latencies_[index];
}

void Timeline::record(Duration ended_at, Duration latency) {
    // A thread may have read the clock just before the window began.
    grow_to(std::max(ended_at, Duration{})).record(static_cast<std::uint64_t>(latency.count()));
}

std::vector<Sample> Timeline::samples(Duration window) {
    grow_to(window);
    const double seconds = std::chrono::duration<double>(interval_).count();
    std::vector<Sample> samples;
    for (std::int64_t i = 0; i < window / interval_; ++i) {
        const Histogram& latency = latencies_[static_cast<std::size_t>(i)];
        samples.push_back({.at = interval_ * i + interval_ / 2,
                           .ops_per_second = static_cast<double>(latency.count()) / seconds,
                           .p50 = Duration{latency.quantile(0.5)},
                           .p99 = Duration{latency.quantile(0.99)},
                           .max = Duration{latency.quantile(1)}});
    }
    return samples;
}

}  // namespace kvbus::bench
