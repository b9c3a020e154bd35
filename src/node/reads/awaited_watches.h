// Tracks the cursors of watches that are between a reply and their next request. A watch that resumes within
// `patience` is keeping up, so its next events must survive compaction. Owned by the loop thread.
//
// A reply that ends within a revision also keeps that revision's first events for `patience`. etcd's API
// sends a large revision as one message, so it reads the revision twice: for its size, and for its events.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "base/time.h"
#include "node/reads/watch_group.h"

namespace kvbus::node {

class AwaitedWatches {
  public:
    static constexpr Duration patience = std::chrono::seconds{5};

    void answered(WatchPosition next) {
        Awaited& awaited = by_position_[next];
        ++awaited.watches;
        awaited.last_period = period_ + periods;
        if (next.offset > 0) split_revisions_[next.revision] = awaited.last_period;
    }

    void resumed(WatchPosition from) {
        const auto found = by_position_.find(from);
        if (found != by_position_.end() && --found->second.watches == 0) by_position_.erase(found);
    }

    [[nodiscard]] WatchPosition oldest(Instant now) {
        if (now >= period_end_) {
            ++period_;
            period_end_ = now + patience / periods;
            std::erase_if(by_position_, [&](const auto& each) { return each.second.last_period < period_; });
            std::erase_if(split_revisions_, [&](const auto& each) { return each.second < period_; });
        }
        return std::min(
            by_position_.empty() ? WatchPosition::none() : by_position_.begin()->first,
            has_split_revision() ? WatchPosition{split_revisions_.begin()->first} : WatchPosition::none());
    }

    [[nodiscard]] bool has_split_revision() const { return !split_revisions_.empty(); }

  private:
    static constexpr int periods = 10;  // Counting periods lets a stall of this node use up only one.

    struct Awaited {
        std::size_t watches = 0;
        std::uint64_t last_period = 0;
    };

    std::map<WatchPosition, Awaited> by_position_;
    std::map<Revision, std::uint64_t> split_revisions_;  // The value is the last period.
    std::uint64_t period_ = 0;
    Instant period_end_{};
};

}  // namespace kvbus::node
