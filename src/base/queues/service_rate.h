// Measures the rate at which a queue is served. Pure; owned by one thread.
//
// A rate counts only when two periods agree, so a stalled disk or an election does not pass for a low one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/time.h"

namespace kvbus {

class ServiceRate {
  public:
    // A quarter of the period is enough if `sample_min` has been served in it.
    explicit ServiceRate(Duration period, std::uint64_t sample_min = UINT64_MAX)
        : period_(period), sample_min_(sample_min) {}

    void reset() { *this = ServiceRate(period_, sample_min_); }
    // A caller that counts requests may also give their size.
    void note_served(std::uint64_t cost, std::uint64_t size = 0) {
        served_ += cost;
        served_in_all_ += cost;
        served_size_ += size;
    }
    // Both are 0 until the rate has been steady, and come from the same period.
    [[nodiscard]] std::uint64_t per_second() const { return steady_.rate; }
    [[nodiscard]] std::uint64_t mean_size() const { return steady_.mean_size; }
    // The average since the start, steady or not. It is 0 until there was time and work for two short
    // periods.
    [[nodiscard]] std::uint64_t average_per_second(Instant now) const {
        if (start_ == never || now - start_ < period_ / 2 || served_in_all_ / 2 < sample_min_) return 0;
        return served_in_all_ * 1000 / static_cast<std::uint64_t>(to_milliseconds(now - start_));
    }

    // Call it several times a second while work is queued.
    void measure(Instant now) {
        if (start_ == never) {
            start_ = period_start_ = now;
            served_ = served_in_all_ = served_size_ = 0;
        }
        if (now - period_start_ < (served_ >= sample_min_ ? period_ / 4 : period_)) return;
        const auto milliseconds = static_cast<std::uint64_t>(to_milliseconds(now - period_start_));
        const Sample latest{served_ * 1000 / milliseconds, served_ == 0 ? 0 : served_size_ / served_};
        const Sample previous = std::exchange(latest_, latest);
        const Sample higher = std::ranges::max(latest, previous, {}, &Sample::rate);
        if (higher.rate < 2 * std::min(latest.rate, previous.rate)) steady_ = higher;
        served_ = served_size_ = 0;
        period_start_ = now;
    }

  private:
    struct Sample {
        std::uint64_t rate = 0, mean_size = 0;
    };

    Duration period_;
    std::uint64_t sample_min_;

    Instant start_ = never, period_start_ = never;
    std::uint64_t served_in_all_ = 0;
    std::uint64_t served_ = 0, served_size_ = 0;  // in this period
    Sample latest_, steady_;
};

}  // namespace kvbus
