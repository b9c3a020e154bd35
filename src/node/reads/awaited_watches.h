// The positions of watches that were answered and have not asked again yet. A watch that asks again within
// `patience` keeps up, so compaction must not take its next events. Owned by the loop thread.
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

    void asked_again(WatchPosition from) {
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
    static constexpr int periods = 10;  // of the patience; a stall of this node counts as one

    struct Awaited {
        std::size_t watches = 0;
        std::uint64_t last_period = 0;
    };

    std::map<WatchPosition, Awaited> by_position_;
    std::uint64_t period_ = 0;
    Instant period_end_{};
};

}  // namespace kvbus::node
