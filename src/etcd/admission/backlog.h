// Decides whether one connection's next read or write may join those that wait. Pure.
//
// Callers that wait for their replies are not refused: their backlog cannot grow, however long it is. Nor
// is any call refused before the connection's rate has been steady, as in an election or a stall of the disk.
#pragma once

#include <algorithm>
#include <optional>

#include "base/queues/backlog_limit.h"
#include "base/queues/refusal.h"
#include "etcd/admission/constants.h"

namespace kvbus::etcd::admission {

struct WaitLimits {
    Duration usual, in_overload;
    bool is_saturated = false;  // The thread then serves in bursts, so a rate may never look steady.
};

class Backlog {
  public:
    std::size_t open = 0;           // unary calls that have begun and not ended
    std::size_t waiting = 0;        // those whose request has not run yet
    std::size_t queued = 0;         // those of them that wait for a lane, rather than for their client
    std::uint64_t queued_cost = 0;  // of those calls: their bytes, and an overhead for each

    void note_served(std::uint64_t cost = 0) { rate_.note_served(1, cost); }

    // `timeout` is the call's own. A client has at most `streams_max` calls open.
    [[nodiscard]] std::optional<Refusal> judge(Instant now, Duration timeout, WaitLimits limits,
                                               std::size_t streams_max) {
        const bool is_refusing = now <= last_refusal_ + overload_period;
        // Without a backlog, the rate would only be that of the arrivals.
        if (!is_refusing && queued == 0 && waiting <= slow_senders_max) {
            rate_.reset();
            peak_ = 0;
        } else if (is_refusing && now > first_refusal_ + BacklogLimit::overload_time_max) {
            first_refusal_ = last_refusal_ = long_ago;
            peak_ = 0;
        }
        peak_ = std::max(peak_, open);
        rate_.measure(now);
        std::uint64_t rate = rate_.per_second();
        if (rate == 0 && limits.is_saturated) rate = rate_.average_per_second(now);
        const std::chrono::milliseconds wait{rate == 0 ? 0 : weighted_waiting() * 1000 / rate};

        const bool is_overloaded = is_refusing && last_refusal_ >= first_refusal_ + overload_period;
        if (is_overloaded && timeout < patient_timeout_min && wait > limits.in_overload)
            return Refusal::overload;
        if (wait <= std::min(timeout, limits.usual)) {
            open_max_.reset();
            return std::nullopt;
        }
        if (!open_max_) open_max_ = peak_ + peak_ / growth_divisor + 1;
        // At the limit of streams a backlog grows within the client, which shows only in the time that is
        // left.
        if (wait > timeout && open + 1 >= streams_max) return Refusal::backlog;
        return open < *open_max_ ? std::nullopt : std::optional{Refusal::backlog};
    }

    void note_refusal(Instant now) {
        if (now > last_refusal_ + overload_period) first_refusal_ = now;
        last_refusal_ = now;
    }

  private:
    static constexpr Instant long_ago = Instant{} - BacklogLimit::overload_time_max;

    // A rate that was measured on large calls says too little of small ones, so these count as fractions.
    // Large calls never count for more than one, since their bytes may not be what limits the rate.
    [[nodiscard]] std::uint64_t weighted_waiting() const {
        if (rate_.mean_size() == 0) return waiting;
        // A read that waits for its next page is queued, but has run.
        const std::uint64_t unqueued = waiting - std::min(waiting, queued);
        return std::min<std::uint64_t>(waiting, unqueued + queued_cost / rate_.mean_size());
    }

    ServiceRate rate_{rate_period, rate_sample_min};  // of the calls that have succeeded while others waited
    std::size_t peak_ = 0;                            // of `open`, over the same time
    std::optional<std::size_t> open_max_;             // set while the backlog is too long
    Instant first_refusal_ = long_ago;                // of a series without a pause of overload_period
    Instant last_refusal_ = long_ago;
};

}  // namespace kvbus::etcd::admission
