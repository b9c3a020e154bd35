// Decides when the leader proposes its open batch. A Raft round costs the same wake-ups, messages and syncs
// on all members for one write as for ten, so concurrent writes wait briefly for each other. Pure; owned by
// the loop thread.
//
// A batch goes once it has three quarters of the recent peak of writes under way, so clients that await their
// answers fill it without a timer. At a steady rate, it goes some commit times after the previous batch.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "base/queues/recent_peak.h"
#include "base/time.h"
#include "wire/limits.h"

namespace kvbus::node {

class WriteBatcher {
  public:
    static constexpr std::size_t concurrency_min = 3;
    // A larger batch saves little more, and would keep the members from working on several at once.
    static constexpr std::size_t full_batch_writes = 16;
    static constexpr std::size_t full_batch_bytes = wire::limits::batch_bytes_max;  // Nothing more can join.
    static constexpr int commit_times_between_rounds = 6;

    // The bound is for slow disks, during whose syncs writes gather anyway.
    explicit WriteBatcher(Duration wait_max) : wait_max_(wait_max) {}

    struct Load {
        std::size_t waiting = 0, waiting_bytes = 0;  // Writes in the open batch.
        std::size_t in_flight = 0;                   // Writes that are proposed, and not applied yet.
    };

    // Call it once in each iteration of a leader.
    [[nodiscard]] bool should_propose(Instant now, const Load& load) {
        deadline_ = never;
        if (load.waiting > std::exchange(waiting_, load.waiting)) last_arrival_ = now;
        if (load.waiting == 0) return true;
        const std::size_t under_way = load.waiting + load.in_flight;
        const std::size_t concurrency = peak_.update(now, under_way);
        const Duration interval = std::min(commit_times_between_rounds * commit_time_, wait_max_);
        if (concurrency >= concurrency_min && !is_full(load, concurrency)) {
            if (now < last_round_ + interval) {
                deadline_ = last_round_ + interval;
                return false;
            }
            // At a steady rate, writes keep arriving. If they have stopped, all writers await their answers,
            // and must not wait again for those of a burst that is over.
            const Duration silence = now - last_arrival_;
            const bool has_waited_alone = under_way == 1 && silence > Duration{};
            if (has_waited_alone || silence > interval / 2) peak_ = {};
        }
        last_round_ = now;
        waiting_ = 0;
        return true;
    }

    // From the proposal of an entry to its application. One stall does not count in full.
    void note_commit(Duration taken) {
        constexpr int samples_averaged = 8;
        commit_time_ += (std::min(taken, wait_max_) - commit_time_) / samples_averaged;
    }

    void reset() { *this = WriteBatcher(wait_max_); }

    [[nodiscard]] Instant deadline() const { return deadline_; }

  private:
    [[nodiscard]] static bool is_full(const Load& load, std::size_t concurrency) {
        const std::size_t three_quarters = concurrency - concurrency / 4;
        return load.waiting >= std::min(three_quarters, full_batch_writes) ||
               load.waiting_bytes >= full_batch_bytes;
    }

    Duration wait_max_;
    RecentPeak peak_;
    Duration commit_time_{};
    Instant last_round_{};
    Instant last_arrival_{};   // When the open batch last grew.
    std::size_t waiting_ = 0;  // Size of the open batch at the last call.
    Instant deadline_ = never;
};

}  // namespace kvbus::node
