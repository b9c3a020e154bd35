// Tracks the cursors of watches that are between a reply and their next request. A watch that resumes within
// `patience` is keeping up, so its next events must survive compaction. Owned by the loop thread.
#pragma once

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
        }
        return by_position_.empty() ? WatchPosition::none() : by_position_.begin()->first;
    }

  private:
    static constexpr int periods = 10;  // Counting periods lets a stall of this node use up only one.

    struct Awaited {
        std::size_t watches = 0;
        std::uint64_t last_period = 0;
    };

    std::map<WatchPosition, Awaited> by_position_;
    std::uint64_t period_ = 0;
    Instant period_end_{};
};

}  // namespace kvbus::node
