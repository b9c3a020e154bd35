// When the next part of long work runs: of a sweep, a large read, the watches and lock queues, or a snapshot.
// Pure; owned by the loop thread.
//
// Each turn does one part, which is bounded by counted work. Its time is not bounded: the first touch of a
// huge page takes milliseconds on a virtual machine. So between two parts the loop gives way:
// - to waiting writes, after a slow turn. A write takes two or three turns, and would wait for a part in
// each;
// - to a client whose replies pile up. More replies would only take fresh memory, and the reader's core;
// - otherwise to the threads that the kernel has queued on this core, by a yield.
//
// Always true: the pause for writes takes at most half of the time that the slow turn took, and slow yields
// take at most a quarter of all time.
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

    [[nodiscard]] bool is_paused() const { return is_paused_; }  // in this turn
    // When to begin a turn for the next part. Input may begin one earlier.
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
    static constexpr Duration slow = std::chrono::milliseconds{2};  // a turn or a yield
    static constexpr Duration pause_max = std::chrono::milliseconds{5};
    static constexpr Duration reader_rest = std::chrono::milliseconds{1};
    // After a turn with more writes nothing pauses for a while: watches then need each turn to keep up.
    static constexpr std::uint64_t few_writes = 8;
    static constexpr Duration busy_time = std::chrono::milliseconds{100};
    static constexpr Duration yield_burst =
        std::chrono::milliseconds{20};  // also bounds what a SIGSTOP costs
    static constexpr int time_per_yielded = 4;

    Instant began_{};
    Instant writes_pass_until_ = at_once;
    Instant reader_rest_until_ = at_once;
    Instant busy_until_ = at_once;
    Instant refilled_{};  // the token bucket of slow yields, in the form of one time
    std::uint64_t applied_before_ = 0;
    bool is_paused_ = false;
};

}  // namespace kvbus::node
