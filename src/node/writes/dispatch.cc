// Decides which write is proposed or forwarded next, and which is refused or dropped instead.
//
// An overload builds up in the fair queue, and not in the log, on a link or on the disk. So it delays only
// the callers that cause it, and ends within seconds of its cause.
#include <algorithm>
#include <utility>
#include <variant>

#include "base/mutant.h"
#include "base/sometimes.h"
#include "node/writes/writes.h"
#include "wire/shed_write.h"

namespace kvbus::node {
namespace {

// The queue and the window leave over a third of the bytes in flight to reads and keep-alives, and a tenth of
// one user's share. Under memory pressure, both are much smaller.
constexpr std::uint64_t queue_eighths = 3, window_eighths = 2, throttle_divisor = 10;

// The search for late writes visits the whole queue, and must not take the time of a node that is short of
// it.
constexpr std::chrono::microseconds shedding_pause_per_write{5};

// A latency above this comes from a large write or a passing stall, and says little about the next write.
// So a write with etcd's 7 s waits for over 5 s before it is refused.
constexpr Duration commit_reserve_max = std::chrono::milliseconds{1500};

// Another member sends no more than its window, and etcd's API no more than its credit. Their backlog grows
// in their own queues, where they judge it. What they have here looks too long only while the cluster is slow
// for a moment, as during a catch-up, and refusing it would hit callers that wait for their replies.
bool lacks_flow_control(const QueuedWrite& queued) {
    return !queued.write.requester.forwarded_by && !queued.write.requester.route.is_of_api;
}

std::uint64_t cost_max(const Config& config, const Answers& answers, std::uint64_t eighths) {
    return config.in_flight_bytes_max / 8 * eighths / (answers.is_throttled() ? throttle_divisor : 1);
}

}  // namespace

// A keep-alive is small, and the leader mostly serves it from memory, so it does not wait for the disks.
// A keep-alive of an unknown lease costs a log entry, and takes its turn.
void Writes::admit(Instant now, const machine::Command& command, PendingWrite&& write) {
    const auto* keep_alive = std::get_if<machine::LeaseKeepAlive>(&command.operation);
    const bool skips_queue =
        keep_alive != nullptr && (queue_.empty() || replica_.machine.lease(keep_alive->lease, false));
    if (skips_queue || write.requester.is_this_node()) {
        if (replica_.leads()) return propose_once(now, command, std::move(write));
        return forwarding_.hold(command, std::move(write));
    }
    if (queue_.empty() && may_dispatch(now)) return dispatch(now, command, std::move(write));

    sometimes(Sometimes::write_queued);
    const Flow flow = flow_of(write.requester);
    // The queue also gets the memory that the window does not use.
    const std::uint64_t window_max = cost_max(config_, answers_, window_eighths);
    const std::uint64_t queue_max =
        cost_max(config_, answers_, queue_eighths) + window_max - std::min(window_max, cost_in_flight());
    const std::uint64_t cost = write.cost();
    first_queued_deadline_ = std::min(first_queued_deadline_, write.deadline);
    queue_.push(flow, cost, {wire::OwnedCommand(command), std::move(write), now});
    if (queue_.cost() <= queue_max) return;
    // Each search for the excess visits all flows, so it frees space for several writes.
    for (const QueuedWrite& queued : queue_.take_excess(queue_max - queue_max / 16)) {
        answers_.shed(queued.write, Refusal::node_memory,
                      "the member has no memory for more writes in flight; try again later");
    }
}

bool Writes::fits_window(Instant now) const {
    const std::uint64_t in_flight = cost_in_flight();
    return replica_.role.leader && in_flight < cost_max(config_, answers_, window_eighths) &&
           in_flight < window_.limit(now);
}

// One window is in flight, and the next is at hand when it completes.
WriteCredit Writes::credit(Instant now) const {
    const std::uint64_t memory = cost_max(config_, answers_, queue_eighths);
    // Without a leader there is no window. A transaction that only reads must not wait behind stuck writes.
    return {.window = replica_.role.leader ? 2 * window_.limit(now) : memory, .memory = memory};
}

void Writes::dispatch_queued(Instant now) {
    while (!queue_.empty() && may_dispatch(now)) {
        QueuedWrite queued = queue_.pop();
        overload_.note_wait(now - queued.since);
        if (queued.write.deadline <= (queue_.empty() ? now : earliest_feasible_deadline(now))) {
            refuse_as_late(queued.write);
            continue;
        }
        dispatch(now, queued.command.view(), std::move(queued.write));
    }
    if (queue_.empty()) return backlog_limit_.note_empty(now);
    if (pace_.next_write() <= now) return;
    sometimes(Sometimes::writes_wait_for_catch_up);
    pace_.note_wait(now);
}

void Writes::dispatch(Instant now, const machine::Command& command, PendingWrite&& write) {
    backlog_limit_.note_served(write.cost());
    pace_.note_write(now, write.bytes);
    write.dispatched = now;
    write.was_unloaded = cost_in_flight() < config_.write_window_bytes_min;
    if (!replica_.leads()) return forwarding_.hold(command, std::move(write));
    propose_once(now, command, std::move(write));
}

// A repeat gets the outcome of its earlier copy, and costs no log entry.
void Writes::propose_once(Instant now, const machine::Command& command, PendingWrite&& write) {
    bool may_be_repeat = command.client && !mutated(Mutant::repeat_proposed_again);
    // The check would also hide the bugs in the state machine's own.
    for (const Mutant mutant :
         {Mutant::session_forgets_outcome, Mutant::retry_without_its_answer, Mutant::stopped_process_goes_on})
        if (mutated(mutant)) may_be_repeat = false;
    if (may_be_repeat) {
        if (proposals_.add_repeat(command, write)) return;
        if (const auto saved = replica_.machine.saved_outcome(command.client, command.sequence))
            return answer_applied(write, command, *saved);
    }
    if (std::holds_alternative<machine::ChangeAuth>(command.operation)) suspend_all_pacing(now);
    ++proposed_;
    shortest_ttl_.note_proposed(command.operation);
    proposals_.add(command, std::move(write), clock_.at(now));
}

// A client may close its connection right after a write. That ends only writes that would be sent much later.
void Writes::drop_unwanted(Instant now) {
    const bool checks_connections = std::exchange(has_new_leader_, false) || forwarding_.has_resends();
    if (checks_connections || !cancellations_.empty()) {
        const Cancellations cancelled = std::exchange(cancellations_, {});
        const auto is_unwanted = [&](const PendingWrite& write) {
            return cancelled.contains(write.requester) ||
                   (checks_connections && !answers_.is_connected(write.requester));
        };
        for (const QueuedWrite& queued :
             queue_.take_if([&](const QueuedWrite& each) { return is_unwanted(each.write); }))
            answers_.release(queued.write.requester, queued.write.bytes);
        for (const PendingWrite& write : forwarding_.take_if(is_unwanted))
            answers_.release(write.requester, write.bytes);
        const auto is_unanswered = [&](const PendingWrite& write) {
            return !write.answered && is_unwanted(write);
        };
        for (const PendingWrite& write : proposals_.withdraw_if(is_unanswered, clock_.at(now)))
            refuse_unproposed(write, {Code::unavailable, "the write was cancelled; nothing was applied"});
    }
    if (!replica_.leads() || (forwarding_.empty() && !proposals_.has_unproposed())) return;
    const auto has_expired = [now](const PendingWrite& write) { return write.deadline <= now; };
    for (const PendingWrite& write : forwarding_.take_if(has_expired))
        refuse_unproposed(write, {Code::unavailable, "there was no leader in time; nothing was applied"});
    for (const PendingWrite& write : proposals_.withdraw_if(has_expired, clock_.at(now)))
        refuse_unproposed(write, {Code::unavailable,
                                  "the leader could not take up the write in time; nothing was applied"});
}

// A write that has waited needs time to spare. Otherwise the writes that are served would all just miss their
// deadlines.
Instant Writes::earliest_feasible_deadline(Instant now) const {
    if (!replica_.role.leader) return now;
    return now + std::min(window_.expected_latency() * 3 / 2, commit_reserve_max);
}

void Writes::shed(Instant now) {
    if (queue_.empty() || now < next_shedding_) return;
    next_shedding_ = now + static_cast<Duration::rep>(queue_.size()) * shedding_pause_per_write;
    const Instant earliest = earliest_feasible_deadline(now);
    if (first_queued_deadline_ <= earliest) refuse_due_by(earliest);
    const std::uint64_t backlog_max =
        backlog_limit_.queue_max(now, queue_.cost_of_flows(lacks_flow_control), cost_in_flight());
    for (const QueuedWrite& queued : queue_.take_excess(backlog_max, lacks_flow_control))
        refuse_as_late(queued.write);
}

void Writes::refuse_due_by(Instant time) {
    first_queued_deadline_ = never;
    const auto is_late = [&](const QueuedWrite& queued) {
        if (queued.write.deadline > time)
            first_queued_deadline_ = std::min(first_queued_deadline_, queued.write.deadline);
        return queued.write.deadline <= time;
    };
    for (const QueuedWrite& queued : queue_.take_if(is_late))
        refuse_as_late(queued.write);
}

void Writes::refuse_as_late(const PendingWrite& write) {
    if (!replica_.role.leader) {
        sometimes(Sometimes::write_expired_without_leader);
        return answers_.fail(write, Code::unavailable, "there is no leader; nothing was applied");
    }
    sometimes(Sometimes::write_shed);
    answers_.shed(write, Refusal::late_write, wire::shed_write_message);
}

}  // namespace kvbus::node
