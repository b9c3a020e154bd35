// Watch groups that are at the same position of the history, indexed so that a change finds the groups that
// want it. The owner of the set knows the position. Owned by the loop thread.
//
// Always true: each group is in the index, and in the one list that fits its events: idle, woken or full.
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

    // Takes a group without events out of `from`. It may be merged with an equal one.
    void add(WatchGroups& from, Group group);

    struct Match {
        std::vector<Group> groups;
        std::uint64_t work = 0;  // that it took to find them
    };
    // The groups that want the change. Valid until the next call; the caller may erase from it.
    [[nodiscard]] Match& match(const machine::Event& event);
    // The groups that may want events of the gap. It looks at all.
    [[nodiscard]] std::vector<Group> match(const machine::Gap& gap);
    // Adds the change to groups that are not full. Returns the work that it took.
    [[nodiscard]] std::uint64_t deliver(const machine::Event& event, const std::vector<Group>& groups);

    // Each of these removes one group, which must exist, and gives it the position.
    [[nodiscard]] WatchGroups take(Group group, WatchPosition position);
    [[nodiscard]] WatchGroups take_full(WatchPosition position) { return take(full_.begin(), position); }
    [[nodiscard]] WatchGroups take_woken(WatchPosition position) { return take(woken_.begin(), position); }
    [[nodiscard]] WatchGroups take_any(WatchPosition position);      // a full one first, an idle one last
    [[nodiscard]] WatchGroups take_expired(WatchPosition position);  // only the request of deadline()

    // The same for several groups. Thousands leave faster so than one by one.
    [[nodiscard]] WatchGroups take(std::span<const Group> groups, WatchPosition position);

    // Looks at the idle group whose turn it is. Its requests without a deadline become due, if
    // `is_over` says so. Returns the number of requests that it looked at.
    std::size_t expire_held(const std::function<bool(const Asker&)>& is_over);
    // The idle requests of this route for exactly this range become due. Returns the work that it took.
    [[nodiscard]] std::uint64_t expire(machine::KeySpan range, const Route& route);
    [[nodiscard]] std::size_t idle_groups() const { return idle_.size(); }

    [[nodiscard]] bool has_full() const { return !full_.empty(); }
    [[nodiscard]] bool has_woken() const { return !woken_.empty(); }
    [[nodiscard]] bool empty() const { return idle_.empty() && woken_.empty() && full_.empty(); }
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // of all events
    [[nodiscard]] Instant deadline() const;                       // the earliest of the idle requests

  private:
    struct Encoding {
        wire::WatchReplyBuilder event;
        WatchEvents::Shared shared;  // a copy, if the event is large
    };
    [[nodiscard]] std::uint64_t add_encoded(const machine::Event& event, WatchGroup& group);
    [[nodiscard]] bool move_out(Group group, WatchPosition position, WatchGroups& to);
    [[nodiscard]] WatchGroups& list_of(const WatchGroup& group);
    void make_due(Group group, Instant from, const std::function<bool(const Asker&)>& is_over);
    void update_deadline(Group group);

    WatchGroups idle_;   // without events
    WatchGroups woken_;  // with events, and room for more
    WatchGroups full_;
    RangeIndex<std::vector<Group>> by_range_;
    std::multimap<Instant, Group> by_deadline_;  // the idle groups
    std::uint64_t bytes_ = 0;

    // Of the current change. They are members to keep their memory.
    Match match_;
    std::array<Encoding, 4> encodings_;  // by prev_kv and keys_only
};

}  // namespace kvbus::node
