// A *hold* (the request hold_watches; PROTOCOL.md, 8) is a keep-alive for all idle watches of a connection.
// While the client renews it, those watches wait beyond their timeouts. Owned by the loop thread.
//
// Invariant: a held watch is counted exactly once, in its hold or as an orphan.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/check.h"
#include "base/time.h"
#include "node/pending.h"

namespace kvbus::node {

class WatchKeepAlive {
  public:
    static constexpr Duration hold_life = std::chrono::seconds{15};

    // Returns false if the route had no hold. A new hold then begins, unless there are holds_max.
    bool renew(Instant now, const Route& route) {
        if (Hold* hold = find(route)) {
            hold->until = now + hold_life;
            return true;
        }
        if (holds_.size() >= holds_max) return false;
        last_number_ = std::max(last_number_ + 1, 1U);
        holds_.emplace(route.address.view(), Hold{last_number_, now + hold_life});
        return false;
    }

    void end(const Route& route) {
        if (const auto found = holds_.find(route.address.view()); found != holds_.end()) end(found);
    }
    void end_expired(Instant now) {
        for (auto next = holds_.begin(); next != holds_.end();)
            next = next->second.until <= now ? end(next) : std::next(next);
    }

    // Whether a client of this route may have a cursor in the older half of the history.
    [[nodiscard]] bool is_stale(const Route& route, Revision compacted, Revision revision) {
        const Hold* hold = find(route);
        return hold != nullptr && compacted &&
               hold->oldest_cursor.value <= compacted.value + (revision.value - compacted.value) / 2;
    }

    // Sets Requester::hold, if the requester's route has a hold.
    void add(Requester& requester, Revision cursor) {
        Hold* hold = find(requester.route);
        if (hold == nullptr) return;
        requester.hold = hold->number;
        ++hold->watches;
        hold->oldest_cursor = std::min(hold->oldest_cursor, cursor);
    }
    void remove(const Requester& requester) {
        if (requester.hold == 0) return;
        std::size_t& count = is_orphan(requester) ? orphans_ : find(requester.route)->watches;
        KV_CHECK(count > 0, "a held watch is counted in its hold, or as an orphan");
        --count;
    }
    void clear() {
        holds_.clear();
        orphans_ = 0;
    }

    // An orphan is a watch whose hold has ended.
    [[nodiscard]] bool is_orphan(const Requester& requester) {
        const Hold* hold = find(requester.route);
        return hold == nullptr || hold->number != requester.hold;
    }
    [[nodiscard]] bool has_orphans() const { return orphans_ > 0; }
    [[nodiscard]] bool empty() const { return holds_.empty() && orphans_ == 0; }

  private:
    static constexpr std::size_t holds_max = 10'000;

    struct Hold {
        std::uint32_t number = 0;
        Instant until;
        std::size_t watches = 0;
        Revision oldest_cursor{UINT64_MAX};
    };
    using Holds = std::map<std::string, Hold, std::less<>>;  // Indexed by Route::address.

    Hold* find(const Route& route) {
        const auto found = holds_.find(route.address.view());
        return found == holds_.end() ? nullptr : &found->second;
    }
    Holds::iterator end(Holds::iterator hold) {
        orphans_ += hold->second.watches;
        return holds_.erase(hold);
    }

    Holds holds_;
    std::size_t orphans_ = 0;
    std::uint32_t last_number_ = 0;
};

}  // namespace kvbus::node
