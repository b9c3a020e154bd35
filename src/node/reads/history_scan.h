// One scan of the history, shared by all watches that are behind. A pass starts at the oldest cursor, and
// each group joins when the pass reaches the group's cursor. A group that is added during a pass waits for
// the next one, so every pass ends and no group starves. Owned by the loop thread.
//
// Invariant: the active groups have seen every change before position_, and no later one.
#pragma once

#include <cstdint>
#include <map>

#include "machine/machine.h"
#include "node/reads/watch_set.h"

namespace kvbus::node {

class HistoryScan {
  public:
    explicit HistoryScan(const WatchPace& pace) : pace_(pace) {}

    // Moves `group`, which has no events yet, out of `from`.
    void add(WatchGroups& from, WatchGroups::iterator group);

    // Scans until the budget is spent. A group that reaches the end of the history without an event moves to
    // `caught_up`, unless it has the option no_wait. All other groups move to the outbox.
    void advance(const machine::Machine& machine, WatchBudget budget, WatchSet& caught_up);

    // Moves all groups to the outbox.
    void abandon();

    [[nodiscard]] WatchPosition oldest_position() const;  // Ignores the groups in the outbox.
    [[nodiscard]] WatchOutbox& outbox() { return outbox_; }
    [[nodiscard]] bool has_work() const {
        return !active_.empty() || !this_pass_.empty() || !next_pass_.empty() || !outbox_.groups.empty();
    }

  private:
    [[nodiscard]] bool seek();
    [[nodiscard]] bool scan(const machine::Machine& machine);
    [[nodiscard]] bool update_active();
    void finish(WatchSet& caught_up);
    void retire_one();
    void retire(std::span<const WatchSet::Group> groups);
    [[nodiscard]] WatchGroups take_next();
    [[nodiscard]] bool may_continue() const {
        return !budget_.is_spent() && outbox_.bytes < pace_.unsent_bytes_max;
    }

    WatchPace pace_;
    WatchBudget budget_{0};
    std::map<WatchPosition, WatchGroups> this_pass_, next_pass_;  // Groups that are not active yet.
    WatchSet active_;
    WatchPosition position_;
    std::uint64_t scanned_ = 0;  // Counts the changes since active_ was last empty.
    WatchOutbox outbox_;
};

}  // namespace kvbus::node
