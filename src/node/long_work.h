// Schedules long work: sweeps, large reads, watches, lock queues and snapshots. Pure; loop thread.
//
// Each iteration runs one part, which is bounded in work but not in time: the first touch of a huge page
// takes milliseconds on a virtual machine. Between two parts the loop therefore gives way to:
// - waiting writes, after a slow iteration, since a write would wait for a part in each of its two or three
//   iterations. Without this pause, a put beside large watch events waited 3 times as long.
// - a client whose replies pile up. Without this pause, the same load added 4 times as much memory.
// - other threads on this core, by a yield. Without the yield, a put waited 1.4 times as long.
//
// Invariant: the pause for writes is at most half as long as the slow iteration, and slow yields take at most
// a quarter of all time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/time.h"

namespace kvbus::node {

class LongWork {
  public:
    // `writes_applied` counts from the node's start.
    void turn_began(Instant now, bool has_pending_writes, std::uint64_t writes_applied) {
        began_ = now;
        applied_before_ = writes_applied;
        is_paused_ = has_pending_writes && now < writes_pass_until_;
    }

    void turn_ended(Instant now, std::uint64_t writes_applied, bool replies_pile_up) {
        const Duration took = now - began_;
        if (writes_applied - applied_before_ > few_writes) {
            writes_pass_until_ = now;
            busy_until_ = now + busy_time;
        } else if (took >= slow && !is_paused_ && now >= busy_until_) {
            writes_pass_until_ = now + std::min(took / 2, pause_max);
        }
        reader_rest_until_ = replies_pile_up ? now + reader_rest : at_once;
    }

    [[nodiscard]] bool is_paused() const { return is_paused_; }
    [[nodiscard]] bool has_many_writes(Instant now) const { return now < busy_until_; }
    // Returns when the next part is due. Input may start an iteration earlier.
    [[nodiscard]] Instant next_part(bool has_pending_writes) const {
        return std::max(has_pending_writes ? writes_pass_until_ : at_once, reader_rest_until_);
    }

    // The node's own threads give the core back soon. A process that only computes keeps it for a time slice.
    [[nodiscard]] bool may_yield(Instant now) const {
        return refilled_ <= now + yield_burst * time_per_yielded;
    }
    void yielded(Instant from, Instant to) {
        const Duration took = to - from;
        if (took > slow)
            refilled_ = std::max(refilled_, from) + std::min(took, yield_burst) * time_per_yielded;
    }

  private:
    static constexpr Duration slow = std::chrono::milliseconds{2};  // Applies to iterations and to yields.
    static constexpr Duration pause_max = std::chrono::milliseconds{5};
    static constexpr Duration reader_rest = std::chrono::milliseconds{1};
    // More writes in one iteration suspend the pauses, because watches then need every iteration to keep up.
    static constexpr std::uint64_t few_writes = 8;
    static constexpr Duration busy_time = std::chrono::milliseconds{100};
    static constexpr Duration yield_burst = std::chrono::milliseconds{20};  // Also caps a SIGSTOP's cost.
    static constexpr int time_per_yielded = 4;

    Instant began_{};
    Instant writes_pass_until_ = at_once;
    Instant reader_rest_until_ = at_once;
    Instant busy_until_ = at_once;
    Instant refilled_{};  // The token bucket for slow yields is full again at this time.
    std::uint64_t applied_before_ = 0;
    bool is_paused_ = false;
};

}  // namespace kvbus::node
