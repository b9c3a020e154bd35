// Watch groups at one position of the history, indexed by range. The owner of the set tracks that position.
// Owned by the loop thread.
//
// Invariant: each group is in by_range_, and in exactly one of idle_, woken_ and full_ (see list_of()).
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <vector>

#include "node/reads/range_index.h"
#include "node/reads/watch_budget.h"
#include "node/reads/watch_group.h"

namespace kvbus::node {

class WatchSet {
  public:
    using Group = WatchGroups::iterator;

    // Moves `group`, which has no events, out of `from`. The group may be merged into an equal one.
    void add(WatchGroups& from, Group group);

    struct Match {
        std::vector<Group> groups;
        std::uint64_t work = 0;
    };
    // The result is valid until the next call. The caller may erase groups from it.
    [[nodiscard]] Match& match(const machine::Event& event);
    // Returns the groups that may match events of the gap, by a linear search.
    [[nodiscard]] std::vector<Group> match(const machine::Gap& gap);
    // Adds the event to `groups`, none of which may be full. Returns the work done.
    [[nodiscard]] std::uint64_t deliver(const machine::Event& event, const std::vector<Group>& groups);

    // Each of these removes one group, which must exist, and sets its position.
    [[nodiscard]] WatchGroups take(Group group, WatchPosition position);
    [[nodiscard]] WatchGroups take_full(WatchPosition position) { return take(full_.begin(), position); }
    [[nodiscard]] WatchGroups take_woken(WatchPosition position) { return take(woken_.begin(), position); }
    [[nodiscard]] WatchGroups take_any(WatchPosition position);      // Prefers full groups, then woken ones.
    [[nodiscard]] WatchGroups take_expired(WatchPosition position);  // Splits off the earliest request.

    // Removes thousands of groups faster than single calls would.
    [[nodiscard]] WatchGroups take(std::span<const Group> groups, WatchPosition position);

    // Expires the held requests of the next idle group for which `should_expire` is true. Returns its size.
    std::size_t expire_held(const std::function<bool(const Requester&)>& should_expire);
    // Expires the idle requests of this route for exactly this range. Returns the work done.
    [[nodiscard]] std::uint64_t expire(machine::KeySpan range, const Route& route);
    [[nodiscard]] std::size_t idle_groups() const { return idle_.size(); }

    [[nodiscard]] bool has_full() const { return !full_.empty(); }
    [[nodiscard]] bool has_woken() const { return !woken_.empty(); }
    [[nodiscard]] bool empty() const { return idle_.empty() && woken_.empty() && full_.empty(); }
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
    [[nodiscard]] Instant deadline() const;  // Only idle requests have a deadline.

  private:
    struct Encoding {
        wire::WatchReplyBuilder event;
        WatchEvents::Shared shared;  // Set only for a large event.
    };
    [[nodiscard]] std::uint64_t add_encoded(const machine::Event& event, WatchGroup& group);
    [[nodiscard]] bool move_out(Group group, WatchPosition position, WatchGroups& to);
    [[nodiscard]] WatchGroups& list_of(const WatchGroup& group);
    void make_due(Group group, Instant from, const std::function<bool(const Requester&)>& should_expire);
    void update_deadline(Group group);

    WatchGroups idle_;   // Groups without events.
    WatchGroups woken_;  // Groups that have events, and can take more.
    WatchGroups full_;
    RangeIndex<std::vector<Group>> by_range_;
    std::multimap<Instant, Group> by_deadline_;  // Indexes idle_.
    std::uint64_t bytes_ = 0;

    // Buffers that are reused for each change.
    Match match_;
    std::array<Encoding, 4> encodings_;  // Indexed by the options prev_kv and keys_only.
};

}  // namespace kvbus::node
