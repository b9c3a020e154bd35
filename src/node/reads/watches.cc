#include "node/reads/watches.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "machine/permissions.h"
#include "wire/limits.h"
#include "wire/watch_limit.h"

namespace kvbus::node {
namespace {

// A scan must outrun the writes, so its budget grows with them, up to a bound on the iteration's latency.
constexpr std::uint64_t revisions_per_extra_stage = 400;
constexpr std::uint64_t extra_stages_max = 7;
constexpr std::uint64_t delivery_stages = 3;  // Delivering an event at once saves a later scan.
constexpr Duration hold_check_interval = std::chrono::seconds{1};

// New watches with long keys can fill the limit. One reserve above the limit admits resuming watches, and a
// second one admits short keys.
std::uint64_t reserve_for(std::uint64_t key_bytes, bool resumes, std::uint64_t limit) {
    constexpr std::uint64_t reserve_divisor = 8;  // Both reserves add a quarter to the limit.
    const std::uint64_t reserve = limit / reserve_divisor;
    if (reserve < wire::short_watch_bytes) return 0;
    if (key_bytes <= wire::short_watch_bytes) return 2 * reserve;
    return resumes ? reserve : 0;
}

std::uint64_t whole_reserve(std::uint64_t limit) {
    return reserve_for(0, true, limit);
}

wire::WatchRequest options_of(wire::WatchRequest request) {
    request.key = request.range_end = {};
    request.from = {};
    request.offset = 0;
    request.resumes = request.may_be_held = false;
    if (request.bytes_max == 0) request.bytes_max = wire::limits::watch_reply_bytes;
    return request;
}

}  // namespace

// All clients of a gateway may be one user, so the reserve is scaled to fit wholly into a user's 3/4 share.
Watches::Watches(const Limits& limits)
    : limits_(limits), shares_(limits.requests, limits.bytes + whole_reserve(limits.bytes) * 4 / 3) {}

void Watches::refuse_as_compacted(const Requester& requester, Revision from, Revision compacted,
                                  Answers& answers) {
    sometimes(Sometimes::watch_place_compacted);
    const Revision first{compacted.value + 1};
    answers.error(requester, Code::compacted,
                  "from: " + std::to_string(from.value) + " is compacted; the first that can be watched is " +
                      std::to_string(first.value),
                  first);
}

void Watches::begin_after(Revision revision, const Requester& requester, Answers& answers) {
    const WatchPosition next = WatchPosition::after(revision);
    answers.watch(requester, {}, next.revision);
    awaited_.answered(next);
    oldest_needed_ = std::min(oldest_needed_, next);
}

bool Watches::is_ahead(const wire::WatchRequest& request, Revision revision) {
    return WatchPosition{request.from, request.offset} > WatchPosition::after(revision);
}

bool Watches::can_admit(const Requester& requester, const wire::WatchRequest& request) {
    const std::uint64_t bytes = request.key.size() + request.range_end.size();
    const std::uint64_t reserve = reserve_for(bytes, request.resumes, limits_.bytes);
    if (size_ >= limits_.requests || bytes_ + bytes > limits_.bytes + reserve) return false;
    const std::uint64_t must_be_free = bytes + whole_reserve(limits_.bytes) - reserve;
    if (!shares_.take(requester.by, must_be_free)) return false;
    shares_.give_back(requester.by, must_be_free);
    return true;
}

bool Watches::add(Requester requester, Instant deadline, const wire::WatchRequest& request) {
    const std::uint64_t bytes = request.key.size() + request.range_end.size();
    if (!can_admit(requester, request) || !shares_.take(requester.by, bytes)) return false;
    ++size_;
    bytes_ += bytes;
    arrivals_.push_back({.key = std::string(request.key),
                         .range_end = std::string(request.range_end),
                         .options = options_of(request),
                         .position = {request.from, request.offset}});
    if (request.may_be_held) keep_alive_.add(requester, request.from);
    if (requester.hold != 0) deadline = never;
    arrivals_.back().requesters.emplace(deadline, std::move(requester));
    if (request.resumes) awaited_.resumed(arrivals_.back().position);
    oldest_needed_ = std::min(oldest_needed_, arrivals_.back().position);
    return true;
}

// After a failover a client resumes from the cursors that it last received, so those must not be compacted.
bool Watches::hold(Instant now, const Route& route, const machine::Machine& machine) {
    if (keep_alive_.is_stale(route, machine.compacted(), machine.revision())) keep_alive_.end(route);
    return keep_alive_.renew(now, route);
}

// --- while changes are applied -----------------------------------------------------------------------------

// Matching cannot be deferred: the next command may compact the change, which must not cancel the watches of
// other keys. Over budget, a group still gets its first event, which is cheaper than moving the group.
void Watches::on_change(const machine::Event& event, std::uint64_t index) {
    auto& groups = caught_up_.match(event).groups;
    if (groups.empty()) return;
    const Revision revision = event.record.mod_revision;
    const bool can_deliver =
        event.has_values && caught_up_.bytes() + outbox_.bytes < limits_.pace.unsent_bytes_max;
    std::vector<WatchSet::Group> behind;
    std::erase_if(groups, [&](WatchSet::Group group) {
        const bool is_idle = group->events.empty();
        if (can_deliver && !group->is_full() && (is_idle || !on_change_budget_.is_spent())) return false;
        behind.push_back(group);
        return true;
    });
    if (!behind.empty()) fall_behind(behind, {revision, index});
    on_change_budget_.spend(caught_up_.deliver(event, groups));
}

void Watches::on_gap(const machine::Gap& gap, std::uint64_t index) {
    fall_behind(caught_up_.match(gap), {gap.revision, index});
}

// A reply names an offset only if it holds a part of that revision.
void Watches::fall_behind(std::span<const WatchSet::Group> groups, WatchPosition position) {
    WatchGroups taken = caught_up_.take(groups, position);
    for (WatchGroup& group : taken)
        if (!group.events.empty() && group.last_event != position.revision) group.position.offset = 0;
    fall_behind(std::move(taken));
}

void Watches::restart(Revision first) {
    while (!caught_up_.empty())
        fall_behind(caught_up_.take_any({first}));
}

void Watches::fall_behind(WatchGroups taken) {
    for (auto next = taken.begin(); next != taken.end();)
        if (const auto group = next++; group->events.empty()) arrivals_.splice(arrivals_.end(), taken, group);
    outbox_.add(std::move(taken));
}

// --- at the end of an iteration ----------------------------------------------------------------------------

void Watches::answer(Instant now, const machine::Machine& machine, Answers& answers) {
    if (!keep_alive_.empty() || groups_to_check_ > 0) expire_orphans(now);
    if (leader_loss_.is_due(now, answers.header().leader != NodeId{})) {
        while (!caught_up_.empty())
            outbox_.add(caught_up_.take_any(WatchPosition::after(machine.revision())));
    }
    serve(now, machine, answers);
    oldest_for_failover_ = failover_window_.advance(now, machine.compacted(), machine.revision());
    update_oldest_needed(now, machine.revision());
}

// An orphan that is still behind is found by a later pass.
void Watches::expire_orphans(Instant now) {
    if (now >= next_hold_check_) {
        next_hold_check_ = now + hold_check_interval;
        keep_alive_.end_expired(now);
        groups_to_check_ = keep_alive_.has_orphans() ? caught_up_.idle_groups() : 0;
    }
    const std::function<bool(const Requester&)> is_orphan = [this](const Requester& requester) {
        return keep_alive_.is_orphan(requester);
    };
    for (WatchBudget left = budget(); groups_to_check_ > 0 && !left.is_spent(); --groups_to_check_)
        left.spend(watch_cost::move * caught_up_.expire_held(is_orphan));
}

// Queued groups are not sorted by position, so the previous bound stays until the queues are empty.
void Watches::update_oldest_needed(Instant now, Revision revision) {
    const WatchPosition awaited = awaited_.oldest(now);
    if (size_ == 0) {
        oldest_needed_ = awaited;
        return;
    }
    if (!arrivals_.empty() || !outbox_.groups.empty() || !recent_.outbox().groups.empty() ||
        !distant_.outbox().groups.empty())
        return;
    oldest_needed_ = std::min({awaited, recent_.oldest_position(), distant_.oldest_position(),
                               caught_up_.empty() ? WatchPosition::none() : WatchPosition::after(revision)});
    oldest_needed_.offset = 0;  // The revision may be read twice (awaited_watches.h).
}

void Watches::serve(Instant now, const machine::Machine& machine, Answers& answers) {
    const Revision revision = machine.revision();
    const std::uint64_t written =
        revision.value - std::min(revision, std::exchange(previous_revision_, revision)).value;
    if (size_ == 0) return;
    dispatch_arrivals(machine, answers);
    complete_caught_up(now, revision);
    send(outbox_, machine, answers);

    const std::uint64_t stages = 1 + std::min(written / revisions_per_extra_stage, extra_stages_max);
    for (HistoryScan* scan : {&recent_, &distant_}) {
        scan->advance(machine, budget(stages), caught_up_);
        send(scan->outbox(), machine, answers);
    }
    on_change_budget_ = budget(delivery_stages);
}

bool Watches::refuse_unless_allowed(const WatchGroup& group, const Requester& requester,
                                    const machine::Machine& machine, Answers& answers) {
    if (!requester.by) return false;
    const Result<void> allowed =
        machine::check_access(machine.auth(), requester.by, Access::read, group.range());
    if (allowed) return false;
    // A gateway's client that had no user may have one now. It asks again, and is then identified anew.
    const machine::Principal* who = machine.auth().find(requester.by);
    const bool may_have_user = who != nullptr && who->is_gateway && requester.route.is_in_process;
    answers.error(requester, may_have_user ? Code::unavailable : allowed.error().code,
                  allowed.error().message);
    return true;
}

void Watches::forget(const WatchGroup& group, const Requester& requester) {
    const std::uint64_t bytes = group.key.size() + group.range_end.size();
    KV_CHECK(size_ > 0, "each request is answered once");
    --size_;
    bytes_ -= bytes;
    shares_.give_back(requester.by, bytes);
    keep_alive_.remove(requester);
}

void Watches::dispatch_arrivals(const machine::Machine& machine, Answers& answers) {
    const Revision unswept_through = machine.unswept_through();
    const WatchPosition end = WatchPosition::after(machine.revision());
    for (WatchBudget left = budget(); !left.is_spent() && !arrivals_.empty(); left.spend(watch_cost::move)) {
        const auto group = arrivals_.begin();
        std::erase_if(group->requesters, [&](const auto& waiting) {
            const bool is_refused = refuse_unless_allowed(*group, waiting.second, machine, answers);
            if (is_refused) forget(*group, waiting.second);
            return is_refused;
        });
        if (group->requesters.empty()) {
            arrivals_.erase(group);
            continue;
        }
        WatchPosition& position = group->position;
        if (position < end) {
            sometimes(Sometimes::watch_served_from_the_past);
            if (mutated(Mutant::watch_resume_off_by_one)) ++position.offset;
            if (mutated(Mutant::watch_skips_compacted_events))
                position = std::max(position, WatchPosition::after(machine.compacted()));
        } else if (!group->options.no_wait) {
            caught_up_.add(arrivals_, group);
            continue;
        }
        const std::uint64_t distance =
            std::max(end.revision.value - position.revision.value, position.offset);
        const bool is_recent =
            distance <= limits_.pace.recent_revisions && position.revision > unswept_through;
        (is_recent ? recent_ : distant_).add(arrivals_, group);
    }
}

// Woken, full and expired groups alternate. A group that stays in the set keeps collecting events.
void Watches::complete_caught_up(Instant now, Revision revision) {
    const WatchPosition end = WatchPosition::after(revision);
    WatchBudget left = budget();
    const auto complete = [&](WatchGroups taken) {
        outbox_.add(std::move(taken));
        left.spend(watch_cost::move);
    };
    while (!left.is_spent() && (caught_up_.bytes() > 0 || caught_up_.deadline() <= now)) {
        if (caught_up_.has_woken()) complete(caught_up_.take_woken(end));
        if (caught_up_.has_full()) complete(caught_up_.take_full(end));
        if (caught_up_.deadline() <= now) complete(caught_up_.take_expired(end));
    }
}

// Sends round robin, so that a large group does not delay the others. A refusal is charged no bytes: spread
// over many iterations, refusals would take a frame each, and overflow the queue of a slow client.
void Watches::send(WatchOutbox& outbox, const machine::Machine& machine, Answers& answers) {
    const Revision compacted = machine.compacted();
    wire::WatchReplyBuilder scratch;
    for (WatchBudget left = budget(); !left.is_spent() && !outbox.groups.empty();) {
        WatchGroup& group = outbox.groups.front();
        const auto [next, offset] = group.position;
        const Requester& requester = group.requesters.begin()->second;
        if (refuse_unless_allowed(group, requester, machine, answers)) {
            // The client gets no events, not even those from before it lost the permission.
        } else if (group.events.empty() &&
                   (group.has_lost_event || group.position < machine.first_held_event())) {
            refuse_as_compacted(requester, next, compacted, answers);
            // Only a request that is still waiting can prove to the client that it has missed no event.
            left.spend(caught_up_.expire(group.range(), requester.route));
        } else if (answers.admit_reply(requester, group.events.bytes())) {
            if (offset > 0) sometimes(Sometimes::watch_reply_split_a_revision);
            answers.watch(requester, group.events.joined(scratch), next, offset);
            awaited_.answered(group.position);
            left.spend(watch_cost::copy(group.events.bytes()));
        }
        left.spend(watch_cost::reply);
        forget(group, requester);
        group.requesters.erase(group.requesters.begin());
        if (group.requesters.empty()) {
            outbox.bytes -= group.events.bytes();
            outbox.groups.pop_front();
        } else {
            outbox.groups.splice(outbox.groups.end(), outbox.groups, outbox.groups.begin());
        }
    }
}

void Watches::refuse_all(const Error& error, Answers& answers) {
    while (!caught_up_.empty())
        outbox_.add(caught_up_.take_any({}));
    outbox_.add(std::exchange(arrivals_, {}));
    recent_.abandon();
    distant_.abandon();
    for (WatchOutbox* outbox : {&outbox_, &recent_.outbox(), &distant_.outbox()}) {
        for (const WatchGroup& group : outbox->groups) {
            for (const auto& [deadline, requester] : group.requesters)
                answers.error(requester, error);
        }
        *outbox = {};
    }
    size_ = bytes_ = 0;
    shares_.clear();
    keep_alive_.clear();
}

Instant Watches::deadline() const {
    if (size_ == 0 && keep_alive_.empty() && groups_to_check_ == 0) return never;
    const bool has_work = !arrivals_.empty() || caught_up_.bytes() > 0 || !outbox_.groups.empty() ||
                          recent_.has_work() || distant_.has_work() || groups_to_check_ > 0;
    return has_work ? at_once
                    : std::min(caught_up_.deadline(), keep_alive_.empty() ? never : next_hold_check_);
}

}  // namespace kvbus::node
