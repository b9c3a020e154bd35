#include "node/reads/history_scan.h"

#include <algorithm>
#include <utility>

#include "base/sometimes.h"

namespace kvbus::node {

void HistoryScan::add(WatchGroups& from, WatchGroups::iterator group) {
    WatchGroups& queue = next_pass_[group->position];
    queue.splice(queue.end(), from, group);
}

void HistoryScan::advance(const machine::Machine& machine, WatchBudget budget, WatchSet& caught_up) {
    budget_ = budget;
    while (may_continue() && seek()) {
        if (position_ < machine.first_held_event()) {
            retire_one();  // A group gets the events that it has collected, and its next request is refused.
        } else if (scan(machine)) {
            finish(caught_up);
        }
    }
}

// Skips the history that no group needs. Returns false if no group is left.
bool HistoryScan::seek() {
    if (!active_.empty()) return true;
    if (this_pass_.empty()) this_pass_.swap(next_pass_);
    if (this_pass_.empty()) return false;
    position_ = this_pass_.begin()->first;
    scanned_ = 0;
    return true;
}

// Returns true at the end of the history. The scan pauses only before a change, so no reply has an offset
// that its revision lacks.
bool HistoryScan::scan(const machine::Machine& machine) {
    bool continues = true;
    const auto visit = [&](const machine::Event& event) {
        if (event.record.mod_revision != position_.revision) position_ = {event.record.mod_revision};
        continues = update_active();
        if (!continues) return false;
        const WatchSet::Match& match = active_.match(event);
        budget_.spend(watch_cost::change + match.work);
        if (event.has_values) {
            budget_.spend(active_.deliver(event, match.groups));
        } else {
            retire(match.groups);
        }
        ++position_.offset;
        ++scanned_;
        return true;
    };
    const auto wait_for_sweep = [&](const machine::Gap& gap) {
        sometimes(Sometimes::watch_waits_for_the_sweep);
        if (gap.revision != position_.revision) position_ = {gap.revision};
        budget_ = WatchBudget(0);
        continues = false;
        return false;
    };
    machine.visit_held_events(position_, visit, wait_for_sweep);
    if (continues) position_ = WatchPosition::after(machine.revision());
    return continues;
}

// Retires and activates groups at position_. Returns true if the active groups are ready for the next change.
bool HistoryScan::update_active() {
    for (; may_continue(); budget_.spend(watch_cost::move)) {
        if (active_.has_full() || active_.bytes() >= pace_.unsent_bytes_max ||
            scanned_ >= pace_.changes_per_request) {
            if (active_.empty()) return false;
            outbox_.add(active_.take_any(position_));
        } else if (!this_pass_.empty() && this_pass_.begin()->first <= position_) {
            WatchGroups next = take_next();
            active_.add(next, next.begin());
        } else {
            return !active_.empty();
        }
    }
    return false;
}

void HistoryScan::finish(WatchSet& caught_up) {
    while (update_active()) {
        WatchGroups taken = active_.take_any(position_);
        budget_.spend(watch_cost::move);
        if (taken.front().events.empty() && !taken.front().options.no_wait) {
            caught_up.add(taken, taken.begin());
            budget_.spend(watch_cost::move);
        } else {
            outbox_.add(std::move(taken));
        }
    }
}

void HistoryScan::retire_one() {
    outbox_.add(active_.empty() ? take_next() : active_.take_any(position_));
    budget_.spend(watch_cost::move);
}

void HistoryScan::retire(std::span<const WatchSet::Group> groups) {
    budget_.spend(watch_cost::move * groups.size());
    WatchGroups taken = active_.take(groups, position_);
    for (WatchGroup& group : taken)
        group.has_lost_event = true;
    outbox_.add(std::move(taken));
}

WatchGroups HistoryScan::take_next() {
    WatchGroups& queue = this_pass_.begin()->second;
    WatchGroups next;
    next.splice(next.end(), queue, queue.begin());
    if (queue.empty()) this_pass_.erase(this_pass_.begin());
    return next;
}

WatchPosition HistoryScan::oldest_position() const {
    WatchPosition oldest = active_.empty() ? WatchPosition::none() : position_;
    for (const auto* pass : {&this_pass_, &next_pass_})
        if (!pass->empty()) oldest = std::min(oldest, pass->begin()->first);
    return oldest;
}

void HistoryScan::abandon() {
    while (seek())
        retire_one();
}

}  // namespace kvbus::node
