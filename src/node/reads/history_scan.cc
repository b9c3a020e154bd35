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
    while (may_go_on() && seek()) {
        if (position_ < machine.first_held_event()) {
            give_up_one();  // a group with events gets them, and its next request is refused
        } else if (scan(machine)) {
            finish(caught_up);
        }
    }
}

// Skips the history that no group needs. False: there is no group.
bool HistoryScan::seek() {
    if (!active_.empty()) return true;
    if (this_pass_.empty()) this_pass_.swap(next_pass_);
    if (this_pass_.empty()) return false;
    position_ = this_pass_.begin()->first;
    scanned_ = 0;
    return true;
}

// True at the end of the history. It stops only before a change, so no reply names an offset that its
// revision lacks.
bool HistoryScan::scan(const machine::Machine& machine) {
    bool goes_on = true;
    const auto visit = [&](const machine::Event& event) {
        if (event.record.mod_revision != position_.revision) position_ = {event.record.mod_revision};
        goes_on = update_active();
        if (!goes_on) return false;
        const WatchSet::Match& match = active_.match(event);
        budget_.spend(watch_cost::change + match.work);
        if (event.has_values) {
            budget_.spend(active_.deliver(event, match.groups));
        } else {
            give_up(match.groups);
        }
        ++position_.offset;
        ++scanned_;
        return true;
    };
    const auto wait_for_sweep = [&](const machine::Gap& gap) {
        sometimes(Sometimes::watch_waits_for_the_sweep);
        if (gap.revision != position_.revision) position_ = {gap.revision};
        budget_ = WatchBudget(0);
        return goes_on = false;
    };
    machine.visit_held_events(position_, visit, wait_for_sweep);
    if (goes_on) position_ = WatchPosition::after(machine.revision());
    return goes_on;
}

// Lets groups leave and join at position_. True when that is done, and the active groups can take a change.
bool HistoryScan::update_active() {
    for (; may_go_on(); budget_.spend(watch_cost::move)) {
        if (active_.has_full() || active_.bytes() >= pace_.held_bytes_max ||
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

void HistoryScan::give_up_one() {
    outbox_.add(active_.empty() ? take_next() : active_.take_any(position_));
    budget_.spend(watch_cost::move);
}

void HistoryScan::give_up(std::span<const WatchSet::Group> groups) {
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
        give_up_one();
}

}  // namespace kvbus::node
