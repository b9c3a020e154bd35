// After a slow turn, the writes that waited for it pass the next part of long work: of a sweep, a large read,
// the watches and lock queues, or a snapshot. Pure; owned by the loop thread.
//
// A part is bounded by counted work, but its time is not: the first touch of a huge page takes milliseconds
// on a virtual machine. A write takes two or three turns, and would wait for a part in each of them.
//
// Always true: long work pauses for at most half of the time that the slow turn took.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/time.h"

namespace kvbus::node {

class RightOfWay {
  public:
    // `writes_applied` counts from the node's start.
    void turn_began(Instant now, bool has_pending_writes, std::uint64_t writes_applied) {
        began_ = now;
        applied_before_ = writes_applied;
        holds_ = has_pending_writes && now < until_;
    }

    void turn_ended(Instant now, std::uint64_t writes_applied) {
        const Duration took = now - began_;
        if (writes_applied - applied_before_ > writes_max) {
            until_ = now;
            busy_until_ = now + busy_time;
        } else if (took >= slow_turn && !holds_ && now >= busy_until_) {
            until_ = now + std::min(took / 2, pause_max);
        }
    }

    [[nodiscard]] bool holds() const { return holds_; }  // in this turn
    // The earliest time for the next part.
    [[nodiscard]] Instant pause_end(bool has_pending_writes) const {
        return has_pending_writes ? until_ : at_once;
    }

  private:
    static constexpr Duration slow_turn = std::chrono::milliseconds{2};
    static constexpr Duration pause_max = std::chrono::milliseconds{5};
    // After a turn with more writes nothing pauses for a while: watches then need each turn to keep up.
    static constexpr std::uint64_t writes_max = 8;
    static constexpr Duration busy_time = std::chrono::milliseconds{100};

    Instant began_{};
    Instant until_ = at_once;
    Instant busy_until_ = at_once;
    std::uint64_t applied_before_ = 0;
    bool holds_ = false;
};

}  // namespace kvbus::node
