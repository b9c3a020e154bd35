// One scan of the history for many watches that are behind. A pass begins at the oldest of their positions,
// and each group joins when the pass reaches its own. A group that is added meanwhile waits for the next
// pass, so every pass ends and no group starves. Owned by the loop thread.
//
// Always true: the active groups have seen every change before position_, and no later one.
#pragma once

#include <cstdint>
#include <map>

#include "machine/machine.h"
#include "node/reads/watch_set.h"

namespace kvbus::node {

class HistoryScan {
  public:
    explicit HistoryScan(const WatchPace& pace) : pace_(pace) {}

    // Takes a group without events out of `from`.
    void add(WatchGroups& from, WatchGroups::iterator group);

    // Goes on within the budget. A group that reaches the end of the history without an event moves to
    // `caught_up`, if it may wait. All others end in the outbox.
    void advance(const machine::Machine& machine, WatchBudget budget, WatchSet& caught_up);

    // Moves all groups to the outbox.
    void abandon();

    [[nodiscard]] WatchPosition oldest_position() const;  // of the groups that are not in the outbox
    [[nodiscard]] WatchOutbox& outbox() { return outbox_; }
    [[nodiscard]] bool has_work() const {
        return !active_.empty() || !this_pass_.empty() || !next_pass_.empty() || !outbox_.groups.empty();
    }

  private:
    [[nodiscard]] bool seek();
    [[nodiscard]] bool scan(const machine::Machine& machine);
    [[nodiscard]] bool update_active();
    void finish(WatchSet& caught_up);
    void give_up_one();
    void give_up(std::span<const WatchSet::Group> groups);
    [[nodiscard]] WatchGroups take_next();
    [[nodiscard]] bool may_go_on() const {
        return !budget_.is_spent() && outbox_.bytes < pace_.held_bytes_max;
    }

    WatchPace pace_;
    WatchBudget budget_{0};
    std::map<WatchPosition, WatchGroups> this_pass_, next_pass_;  // not active yet
    WatchSet active_;
    WatchPosition position_;
    std::uint64_t scanned_ = 0;  // changes since active_ was empty
    WatchOutbox outbox_;
};

}  // namespace kvbus::node
