// The watches of one stream that start together, in the order of their requests. Pure.
//
// Invariant: watches leave in that order, in whatever order a node answers.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "etcd/watch/watch_entry.h"

namespace kvbus::etcd {

// Watches that start together share their frames, and so the node's wake-ups.
constexpr std::size_t starting_max = 256;

class StartQueue {
  public:
    struct Retry {
        WatchId id = 0;
        Revision from;
    };

    [[nodiscard]] std::size_t size() const { return watches_.size(); }
    [[nodiscard]] bool empty() const { return watches_.empty(); }
    [[nodiscard]] bool is_full() const { return watches_.size() >= starting_max; }

    void add(WatchId id) { watches_.push_back({id, std::nullopt}); }

    // A node has answered the watch's request for `from`. Returns true, and removes the watch, if it is the
    // first. Otherwise the caller drops the answer, which may be large, and take_retries() returns the watch.
    [[nodiscard]] bool take_turn(WatchId id, Revision from) {
        const auto found = std::ranges::find(watches_, id, &Starting::id);
        KV_CHECK(found != watches_.end(), "a watch starts twice");
        if (found != watches_.begin()) {
            found->retry_from = from;
            return false;
        }
        watches_.erase(found);
        return true;
    }

    // Returns nothing while the first watch awaits its answer, since the others would be out of turn again.
    [[nodiscard]] std::vector<Retry> take_retries() {
        std::vector<Retry> retries;
        if (watches_.empty() || !watches_.front().retry_from) return retries;
        for (Starting& each : watches_)
            if (const auto from = std::exchange(each.retry_from, std::nullopt))
                retries.push_back({each.id, *from});
        return retries;
    }

  private:
    struct Starting {
        WatchId id = 0;
        std::optional<Revision> retry_from;  // set after an answer out of turn
    };

    std::vector<Starting> watches_;
};

}  // namespace kvbus::etcd
