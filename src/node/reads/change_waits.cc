// The reads that wait for changes: starts watches, and passes each change to watches and lock queues.
#include <string>
#include <utility>

#include "node/reads/reads.h"
#include "wire/watch_limit.h"

namespace kvbus::node {

void Reads::begin_watch(const Requester& requester, Instant deadline, const wire::WatchRequest& watch) {
    const Revision now = replica_.machine.revision();
    if (Watches::is_ahead(watch, now)) {
        answers_.error(requester, Code::future_revision,
                       "from: " + std::to_string(watch.from.value) +
                           " is not reached yet, nor can it have been told; the store is at " +
                           std::to_string(now.value));
    } else if (!watch.from) {
        if (!watches_.can_admit(requester, watch))
            return answers_.overloaded(requester, wire::watch_limit_message);
        if (answers_.admit_reply(requester)) watches_.begin_after(now, requester, answers_);
    } else if (watch.from <= replica_.machine.compacted() && !watch.resumes && watch.offset == 0) {
        Watches::refuse_as_compacted(requester, watch.from, replica_.machine.compacted(), answers_);
    } else if (!watches_.add(requester, deadline, watch)) {
        answers_.overloaded(requester, wire::watch_limit_message);
    }
    replica_.machine.retain_events_from(watches_.oldest_needed());
}

void Reads::notify() {
    const Revision now = replica_.machine.revision();
    if (now == notified_through_) return;
    const Revision first{std::exchange(notified_through_, now).value + 1};
    if (!watches_.has_waiters() && !lock_queues_.has_waiters()) return;
    if (WatchPosition{first} < replica_.machine.first_held_event()) return lose_changes(first);
    WatchPosition next;
    const auto pass = [&next](Revision revision, std::uint64_t events) {  // Returns the first offset.
        if (revision != next.revision) next = {revision};
        return std::exchange(next.offset, next.offset + events);
    };
    const auto on_change = [&](const machine::Event& event) {
        watches_.on_change(event, pass(event.record.mod_revision, 1));
        lock_queues_.on_change(event);
        return watches_.has_waiters() || lock_queues_.has_waiters();
    };
    const auto on_gap = [&](const machine::Gap& gap) {
        watches_.on_gap(gap, pass(gap.revision, gap.events));
        lock_queues_.on_gap(gap);
        return true;
    };
    replica_.machine.visit_held_events({first}, on_change, on_gap);
}

void Reads::on_state_replaced() {
    ranges_.invalidate_scans();
    const Revision first{std::exchange(notified_through_, replica_.machine.revision()).value + 1};
    if (first <= notified_through_) lose_changes(first);
}

void Reads::lose_changes(Revision first) {
    watches_.restart(first);
    lock_queues_.restart();
}

void Reads::refuse_waiting_for_changes(const Error& why) {
    ranges_.refuse_all(why);
    watches_.refuse_all(why, answers_);
    lock_queues_.refuse_all({Code::outcome_unknown, why.message}, answers_);  // The keys stay queued.
}

}  // namespace kvbus::node
