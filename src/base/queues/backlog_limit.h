// How much work may wait in a queue: a few seconds' worth at the rate at which the queue is served. So a
// burst is slow but succeeds, and a lasting overload leaves little behind. Pure; owned by one thread.
//
// There is no limit until the rate has been steady, so a stalled disk or an election refuses nothing.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/queues/service_rate.h"
#include "base/time.h"

namespace kvbus {

// What a request costs beside its bytes, in memory and in processor time.
constexpr std::uint64_t request_overhead_cost = 1 << 10;

// A call with so much time left belongs to a bulk load, which prefers waiting to an early refusal.
constexpr Duration patient_timeout_min = std::chrono::seconds{15};

class BacklogLimit {
  public:
    static constexpr std::uint64_t burst_seconds = 7;  // what etcd allows a request
    // The limit in a lasting overload. Such a backlog is worked off within 5 s at a load of 75 %.
    static constexpr std::uint64_t overload_seconds = 1;
    // Callers that repeat refused work would keep the short limit up, so an overload has to be proved anew.
    static constexpr Duration overload_time_max = std::chrono::seconds{20};

    void note_served(std::uint64_t cost) { rate_.note_served(cost); }
    // Call it when work is refused between the calls of queue_max(), which would hide a lasting overload.
    void note_excess(Instant now) {
        if (now > overloaded_until_) overload_began_ = now;
        overloaded_until_ = std::min(now + period, overload_began_ + overload_time_max);
    }
    // The short queue of a lasting overload runs empty now and then, which does not end the overload.
    void note_empty(Instant now) {
        if (now > overloaded_until_) *this = {};
    }

    // Call it several times a second while work is queued. The caller refuses what is queued above the
    // result.
    [[nodiscard]] std::uint64_t queue_max(Instant now, std::uint64_t queued, std::uint64_t in_flight) {
        rate_.measure(now);
        if (rate_.per_second() == 0) return UINT64_MAX;
        const auto limit = [&] {
            const std::uint64_t all =
                rate_.per_second() * (now <= overloaded_until_ ? overload_seconds : burst_seconds);
            return all -
                   std::min(in_flight, all / 2);  // Callers with little in the queue must keep their place.
        };
        // An overload lasts until half of the limit is free, since paced clients stay just below it.
        if (queued > limit() / (now <= overloaded_until_ ? 2 : 1)) note_excess(now);
        return limit();
    }

  private:
    static constexpr Duration period = std::chrono::seconds{1};

    ServiceRate rate_{period};
    Instant overload_began_{};
    Instant overloaded_until_{};
};

}  // namespace kvbus
