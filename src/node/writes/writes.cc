#include "node/writes/writes.h"

#include <algorithm>
#include <functional>
#include <string>

#include "base/check.h"
#include "base/mutant.h"
#include "base/random.h"
#include "base/sometimes.h"
#include "machine/line.h"
#include "node/apply.h"
#include "raft/membership.h"
#include "wire/rules.h"

namespace kvbus::node {
namespace {

constexpr int outage_heartbeats = 4;  // Cluster time pauses after this many intervals without progress.
constexpr Duration release_interval = std::chrono::milliseconds{1};
constexpr Duration unrecorded_max = std::chrono::minutes{5};  // A failover loses at most this much time.

machine::Outcome outcome_of_wait(const machine::Campaign& wait) {
    const machine::CampaignAnswer place{machine::place_in_line(wait.name, wait.lease), wait.token};
    return {Code::ok, wait.token, 0, std::make_shared<const machine::Answer>(machine::Answer{place})};
}

}  // namespace

void Writes::serve(Instant now, Requester&& requester, Instant deadline, machine::Command& command) {
    machine::Change& change = command.operation;
    if (auto* grant = std::get_if<machine::LeaseGrant>(&change); grant && !grant->lease)
        grant->lease = draw_lease(now);
    // Below its level the option is ignored, as it is by the nodes of older releases.
    if (auto* compact = std::get_if<machine::Compact>(&change);
        compact && replica_.machine.level() < machine::level_requested_compaction)
        compact->accepts_automatic = false;
    if (std::holds_alternative<machine::LeaseKeepAlive>(change) &&
        renew_in_memory(now, requester, deadline, command))
        return;
    if (machine::answers_records(change) && !answers_.admit_reply(requester)) return;
    if (const auto* txn = std::get_if<machine::Txn>(&change)) {
        if (const auto error = machine::flaw_of(*txn, config_.txn_operations_max))
            return answers_.error(requester, error->code, error->message);
        // In the log it would be read again by every node, and at every start.
        if (machine::only_reads(*txn) && !requester.forwarded_by)
            return reads_.serve_txn(std::move(requester), deadline, command);
    }
    if (std::holds_alternative<machine::Campaign>(change) && !reads_.lock_queues().can_admit())
        return answers_.overloaded(
            requester, "the member has too many candidates waiting; try again later, or another member");
    if (const auto* campaign = std::get_if<machine::Campaign>(&change); campaign && campaign->token)
        return reads_.lock_queues().add(std::move(requester), deadline, outcome_of_wait(*campaign));
    if (const auto refusal = refusal_by_level(now, requester, change))
        return answers_.error(requester, *refusal);
    // The repeat of an applied write needs no space, and its sender would wait in vain for the outcome.
    if (const auto refusal = full_disk_.refusal_of_write(now, change);
        refusal && !(command.client && replica_.machine.saved_outcome(command.client, command.sequence)))
        return answers_.error(requester, *refusal);

    const auto bytes = wire::command_bytes_max(command);
    if (constexpr std::size_t bytes_max = wire::limits::entry_bytes_max - wire::limits::frame_overhead;
        bytes > bytes_max && machine::level_of(change) >= machine::level_long_transactions)
        return answers_.error(requester, wire::too_large("txn, as the log stores it", bytes, bytes_max));
    if (!answers_.admit_request(requester, bytes)) return;
    admit(now, command, {std::move(requester), deadline, static_cast<std::uint32_t>(bytes)});
}

// The renewal counts from now on, and is acknowledged once a quorum has confirmed that this node leads.
// Returns false if the keep-alive must go through the log, which also denies and audits it.
bool Writes::renew_in_memory(Instant now, Requester& requester, Instant deadline,
                             const machine::Command& command) {
    if (command.by && !replica_.machine.check_permission(command)) return false;
    const LeaseId lease = std::get<machine::LeaseKeepAlive>(command.operation).lease;
    const auto ttl = delegated_leases_.renew(now, lease);
    if (!ttl) return false;
    reads_.serve_renewal(std::move(requester), deadline,
                         {replica_.role.term, replica_.machine.revision(), {lease, *ttl}});
    return true;
}

void Writes::record(Instant now, const machine::UseToken& token) {
    machine::Command command = machine::without_session(token);
    serve(now, {.route = {}, .type = wire::RequestType::use_token}, now + config_.request_timeout, command);
}

// An older release would exit at an entry that it cannot read. A forwarded write has passed this check at its
// sender, against a prefix of the same log.
std::optional<Error> Writes::refusal_by_level(Instant now, const Requester& requester,
                                              const machine::Change& change) const {
    if (mutated(Mutant::entry_above_the_level)) return std::nullopt;
    const machine::Level needed = machine::level_of(change), level = replica_.machine.level();
    if (needed <= level || requester.forwarded_by) return std::nullopt;
    const std::string older = members_.names_below(now, needed);
    if (const machine::Level held = members_.held_level(); held && held < needed)
        return Error{Code::unsupported,
                     "it takes level " + std::to_string(needed.value) + " of the cluster, which is held at " +
                         std::to_string(held.value) + "; remove the setting hold-level from all members"};
    if (older.empty()) return Error{Code::unavailable, "the cluster's level is being raised; try again"};
    return Error{Code::unsupported, "it takes level " + std::to_string(needed.value) +
                                        " of the cluster, which is at " + std::to_string(level.value) +
                                        " until all members run a newer release: " + older +
                                        " do not, or were not heard lately; start, upgrade or remove them"};
}

// The id is below 2^53, because JavaScript and jq would round a larger number.
LeaseId Writes::draw_lease(Instant now) {
    Random random{config_.session.value ^ ++leases_drawn_ * 0x9e3779b97f4a7c15 ^
                  static_cast<std::uint64_t>(now.time_since_epoch().count())};
    LeaseId lease;
    while (!lease)
        lease = LeaseId{random.next() >> 11};
    return lease;
}

void Writes::submit(Instant now) {
    if (replica_.leads() && (!forwarding_.empty() || forwarding_.has_resends())) {
        for (QueuedWrite& queued : forwarding_.take_all())
            propose_once(now, queued.command.view(), std::move(queued.write));
    }
    dispatch_queued(now);
    if (replica_.leads()) return propose(now);
    if (!replica_.role.leader) return;
    for (;;) {
        auto forward = forwarding_.take_unsent(now);
        if (forward.commands.empty()) return;
        forward.term = replica_.role.term;
        forward.sent_us = leader_clock_.at(now);
        if (!replica_.core.membership().witnesses.empty()) announce_if_large(forward);
        peers_.send(replica_.role.leader, std::move(forward), Lane::forwarded);
    }
}

// Otherwise the leader would take the silence behind that frame for a failure, and have the witness stand in.
void Writes::announce_if_large(const wire::Forward& forward) {
    std::uint64_t bytes = 0;
    for (const wire::ForwardedCommand& each : forward.commands)
        bytes += wire::command_bytes_max(each.command);
    if (bytes < Peers::large_frame_bytes) return;
    peers_.send(replica_.role.leader, wire::Forward{.commands = {}, .announced_bytes = bytes},
                Lane::forwarded);
}

void Writes::leader_changed() {
    forwarding_.leader_changed();
    leader_clock_ = {};
    has_new_leader_ = true;
}

// --- at the leader -----------------------------------------------------------------------------------------

void Writes::began_leading(Instant now) {
    led_term_ = replica_.role.term;
    duplicates_.reset();
    shortest_ttl_ = {};
    uncommitted_since_ = never;
    clock_.start(now, clock_notices_.start_time());
}

// A frame that names a term is for the leader of that term alone, which decides once on each copy in it.
void Writes::on_forward(Instant now, NodeId from, wire::Forward& forward) {
    replica_.core.suspend_pacing(now, from);  // The sender's clients may read there what they wrote.
    if (forward.announced_bytes != 0) replica_.core.frame_announced(now, from, forward.announced_bytes);
    const bool names_term = forward.term > Term{};
    const bool is_for_this =
        replica_.leads() && alarms_.is_trusted() && (!names_term || forward.term == replica_.role.term);
    // The sender's estimate of this clock lags by half a round trip, and the frame takes the other half.
    const std::chrono::microseconds age{
        forward.sent_us == 0 ? 0 : stamp_of(now) - std::min(stamp_of(now), forward.sent_us)};
    const Duration delay = std::max<Duration>(age - members_.round_trip(), {});
    for (auto& [id, timeout_ms, command, connection] : forward.commands) {
        // Only the process that has led that term knows whether it has proposed this very copy. So only its
        // first refusal is final, also after it has stepped down.
        const bool has_led = names_term && forward.term == led_term_;
        const bool is_repeat = has_led && duplicates_.has_seen(now, from, forward.origin, id);
        Requester requester{.forwarded_by = from,
                            .id = id,
                            .asks_once = has_led && !is_repeat,
                            .by = command.by,
                            .connection = connection};
        const Duration left = std::chrono::milliseconds{timeout_ms} - delay;
        if (!is_for_this) {
            sometimes(Sometimes::forward_to_no_leader);
            answers_.error(requester, Code::unavailable, "the member that it was forwarded to does not lead");
        } else if (is_repeat) {
            sometimes(Sometimes::repeated_forward_passed_over);
        } else if (left <= Duration{}) {
            sometimes(Sometimes::forwarded_write_arrived_too_late);
            answers_.error(requester, Code::unavailable, "the write has reached it too late");
        } else {
            serve(now, std::move(requester), config_.deadline(now, left), command);
        }
    }
}

void Writes::propose(Instant now) {
    if (proposals_.empty()) delegated_leases_.repeat_checkpoints();
    for (const machine::LeaseCheckpoint& checkpoint : delegated_leases_.take_checkpoints(now))
        propose_own(now, checkpoint);
    if (time_deadline() <= now) {
        history_bytes_tried_ = replica_.machine.history_bytes();
        proposals_.add_time(clock_.at(now));
    }
    raise_level(now);
    if (config_.keys) propose_keys(now);
    proposals_.propose(now, replica_.core, clock_.at(now));
    if (const auto refusal = full_disk_.refusal_of_unproposed_writes(now)) {
        for (const PendingWrite& write : proposals_.take_unproposed(clock_.at(now)))
            refuse_unproposed(write, *refusal);
    }
}

// Raising the level rules out a downgrade. Any peer of a member with keys, or of kvbus-etcd, supports the
// level of that feature, so the leader need not wait for a member that is down.
void Writes::raise_level(Instant now) {
    machine::Level implied{};
    if (follows_etcd(config_.form)) {
        implied = machine::level_local_callers;
    } else if (config_.keys) {
        implied = machine::level_auth;
    }
    if (replica_.machine.level() >= std::max(implied, members_.own_level())) return;
    const std::pair next{replica_.role.term, std::max(implied, members_.common_level(now))};
    const machine::Level level = next.second;
    if (level <= replica_.machine.level() || next == level_proposed_) return;
    level_proposed_ = next;
    proposals_.raise_level(level, clock_.at(now));
}

// Whether this node leads, and has applied all that earlier leaders committed.
bool Writes::is_settled() const {
    return replica_.leads() && clock_term_ == replica_.role.term;
}

// A change of users or keys is urgent, because each member admits clients by its own state.
void Writes::suspend_all_pacing(Instant now) {
    for (const NodeId member : raft::members_of(replica_.core.membership()))
        replica_.core.suspend_pacing(now, member);
}

void Writes::propose_keys(Instant now) {
    if (!is_settled()) return;
    auto change = gate_.take_change(now, members_);
    if (!change) return;
    suspend_all_pacing(now);
    propose_own(now, machine::ChangeAuth{std::make_shared<const AuthChange>(std::move(*change))});
}

void Writes::propose_own(Instant now, machine::Change change) {
    proposals_.add(machine::without_session(std::move(change)),
                   {.requester = {}, .deadline = never, .answered = true}, clock_.at(now));
}

Instant Writes::deadline(Instant now) const {
    const Instant for_queue = !queue_.empty() && fits_window(now) ? pace_.next_write() : never;
    const Instant for_leases = proposals_.empty() ? delegated_leases_.deadline() : never;
    const Instant for_time = std::min({for_queue, proposals_.deadline(), time_deadline(), for_leases,
                                       times_expiries() ? next_clock_tick_ : never});
    return config_.keys && is_settled() ? std::min(for_time, gate_.deadline(members_)) : for_time;
}

bool Writes::times_expiries() const {
    return replica_.leads() && (!proposals_.empty() || !delegated_leases_.empty() ||
                                replica_.machine.next_expiry() != machine::ClusterTime::max());
}

// Time in which no keep-alive could succeed must not count against a lease: the process is stalled, no quorum
// answers, or the disk is full. Each iteration therefore lets the clock run only a little further.
//
// Clients renew after a third of the TTL, and a renewal in the log may wait for two commits. So the clock
// keeps running on slow disks, as long as a commit takes no more than another third.
Instant Writes::clock_limit(Instant now) const {
    if (alarms_.refusal_by_disk(machine::LeaseKeepAlive{})) return now;
    const Duration heartbeat = config_.raft.heartbeat_interval, silence_max = outage_heartbeats * heartbeat;
    const Duration third = is_settled() ? shortest_ttl_.value() / 3 : Duration{};
    const Instant heard = mutated(Mutant::clock_runs_without_quorum) ? now : replica_.core.quorum_heard();
    return std::min(heard + silence_max, std::min(uncommitted_since_, now) + std::max(silence_max, third));
}

void Writes::extend_clock(Instant now) {
    next_clock_tick_ = now + config_.raft.heartbeat_interval;
    if (is_settled()) clock_notices_.send_when_due(now, clock_.at(now));
    if (!replica_.leads() || mutated(Mutant::outage_counts_against_leases)) return;
    // The pause would hide these bugs.
    for (const Mutant hidden :
         {Mutant::old_leaders_expiry_accepted, Mutant::clock_goes_back_with_the_first_commit,
          Mutant::stopped_process_goes_on})
        if (mutated(hidden)) return;
    uncommitted_since_ = proposals_.empty() ? never : std::min(uncommitted_since_, now);
    clock_.run_until(now, times_expiries() ? clock_limit(now) : never);
}

Instant Writes::time_deadline() const {
    if (!is_settled() || !proposals_.empty()) return never;
    return std::min(expiry_deadline(), release_deadline());
}

// A stopped member that has the whole log can start without this one. An entry that changes no key must not
// take that away.
bool Writes::postpones_own_entries() const {
    return replica_.core.stands_in_without_use() && !alarms_.is_raised(AlarmType::memory);
}

// Only entries release memory, so an idle leader commits empty ones, unless its disk is too full for that.
Instant Writes::release_deadline() const {
    const machine::ClusterTime next =
        replica_.machine.next_release(config_.machine.history, proposals_.memory_limits());
    if (next == machine::ClusterTime::max() || alarms_.refusal_by_disk(machine::Compact{})) return never;
    if (postpones_own_entries()) return never;
    return clock_.when(std::max(next, replica_.machine.time() + release_interval));
}

// Leases and keys expire when an entry records their time. An idle leader also commits the time in between,
// because a failover loses unrecorded time, and repeated failovers would keep a lease alive forever.
Instant Writes::expiry_deadline() const {
    const machine::Machine& machine = replica_.machine;
    machine::ClusterTime end = machine.next_expiry();
    if (config_.has_users()) end = std::min(end, machine.time() + Logins::token_life);
    if (config_.token_lifetime.is_limited() && machine.auth().state().is_enabled)
        end = std::min(end, machine.time() + config_.token_lifetime.resolution());
    // Without memory no client may write, yet only entries release compacted history and end idle sessions.
    if (alarms_.is_raised(AlarmType::memory)) {
        const bool last_entry_helped = machine.history_bytes() != history_bytes_tried_;
        if (last_entry_helped) return clock_.when(machine.time() + release_interval);
        end = std::min(end, machine.next_session_end());
    }
    if (end == machine::ClusterTime::max()) return never;
    if (postpones_own_entries()) return clock_.when(end);
    const machine::ClusterTime left = end - machine.time();
    const auto unrecorded =
        std::clamp<machine::ClusterTime>(left / 4, config_.raft.election_timeout_min, unrecorded_max);
    return clock_.when(machine.time() + std::min(left, unrecorded));
}

void Writes::stopped_leading() {
    delegated_leases_.clear();
    const auto [unproposed, proposed] = proposals_.abandon();
    if (!unproposed.empty()) sometimes(Sometimes::leader_change_with_unproposed_writes);
    if (!proposed.empty()) sometimes(Sometimes::leader_change_with_proposed_writes);
    const Error deposed{Code::unavailable, "the member stopped leading before it took up the write"};
    for (const PendingWrite& write : unproposed)
        refuse_unproposed(write, deposed);
    // The queued writes of this node's own clients go to the next leader.
    for (const QueuedWrite& queued :
         queue_.take_if([](const QueuedWrite& each) { return bool(each.write.requester.forwarded_by); }))
        refuse_unproposed(queued.write, deposed);
    Code code = Code::outcome_unknown;
    if (mutated(Mutant::outcome_failed_though_proposed)) code = Code::unavailable;
    for (const PendingWrite& write : proposed)
        answers_.fail(write, code,
                      "the leader changed while the write was under way; it may or may not be applied");
}

void Writes::refuse_unproposed(const PendingWrite& write, const Error& why) {
    if (!write.may_be_applied) return answers_.fail(write, why.code, why.message);
    answers_.fail(write, Code::outcome_unknown,
                  "an earlier leader got the write; it may or may not be applied");
}

// --- answering ---------------------------------------------------------------------------------------------

std::size_t Writes::apply(Instant now, const raft::Entry& entry) {
    KV_CHECK(entry.id.index == replica_.applied.index + 1, "committed entries come in order, each once");
    machine::Machine& machine = replica_.machine;
    const auto writes = proposals_.take_applied(now, entry.id);
    std::size_t commands = 0;
    std::uint64_t auth_revision = machine.auth().state().revision;
    const bool tracks_leases = is_settled();
    // Replies to the commands of one entry name the revision that the store has after each of them.
    const auto on_outcome = [&](const machine::Command& command, const machine::Outcome& outcome) {
        reads_.notify();
        if (tracks_leases) delegated_leases_.applied(command.operation);
        const auto* auth = std::get_if<machine::ChangeAuth>(&command.operation);
        if (auth != nullptr && auth_revision != machine.auth().state().revision) {  // Skips retries.
            auth_revision = machine.auth().state().revision;
            audit_.applied(*auth);
        }
        const std::size_t position = commands++;
        if (position >= writes.size()) return;
        const PendingWrite& write = writes[position];
        note_completed(now, write);
        if (write.answered) {
            sometimes(Sometimes::expired_write_applied_after_all);
        } else {
            answer_applied(write, command, outcome);
        }
        for (const PendingWrite& repeat : proposals_.take_repeats(command))
            answer_applied(repeat, command, outcome);
    };
    const auto result = apply_entry(machine, entry, std::cref(on_outcome));
    KV_CHECK(result.ok(), result.error().message);
    KV_CHECK(commands >= writes.size(), "one outcome per pending write");
    reads_.notify();  // Even an entry without commands may expire keys.
    replica_.applied = entry.id;
    uncommitted_since_ = never;

    if (replica_.leads() && entry.type == raft::EntryType::no_op && entry.id.term == replica_.role.term) {
        // Entries that were proposed since the election have their time from this clock already.
        clock_.start(now, std::max(machine.time(), clock_.at(now)));
        if (mutated(Mutant::clock_goes_back_with_the_first_commit)) clock_.start(now, machine.time());
        clock_term_ = replica_.role.term;
        delegated_leases_.take_over(now);
        shortest_ttl_.note_existing(machine);
    }
    return commands;
}

// A refusal by the machine is about this copy of the write only.
void Writes::answer_applied(const PendingWrite& write, const machine::Command& command,
                            const machine::Outcome& outcome) {
    if (audit_.logs(write.requester)) audit_.answered(write.requester, command, outcome);
    if (!alarms_.is_trusted()) {
        answers_.error(write.requester, Code::outcome_unknown, alarms_.why_untrusted());
    } else if (machine::is_evaluated(outcome.code) || !write.may_be_applied) {
        answer_or_wait(write, outcome, explain_write(outcome.code, replica_.machine, command));
    } else {
        answers_.error(write.requester, Code::outcome_unknown,
                       "an earlier copy of the write may or may not be applied");
    }
    answers_.release(write.requester, write.bytes);
}

// A request for a lock has put its key into the queue. The client's own node answers when that key is first.
void Writes::answer_or_wait(const PendingWrite& write, const machine::Outcome& outcome,
                            std::string_view explanation) {
    const bool is_queued = write.requester.type == wire::RequestType::campaign &&
                           !write.requester.forwarded_by && outcome.answer != nullptr &&
                           std::holds_alternative<machine::CampaignAnswer>(outcome.answer->body);
    if (!is_queued) return answers_.outcome(write.requester, outcome, explanation);
    if (!alarms_.is_trusted())
        return answers_.error(write.requester, Code::outcome_unknown, alarms_.why_untrusted());
    reads_.lock_queues().add(write.requester, write.deadline, outcome);
}

void Writes::on_forward_reply(Instant now, const wire::ForwardReply& reply) {
    for (const wire::ForwardedOutcome& answer : reply.outcomes) {
        const auto& [id, outcome, message] = answer;
        // The machine gives every copy of a sequence the same outcome, and a stale request is never applied
        // again, by any leader. Every other refusal is of one copy: an earlier one may be in the log.
        if (machine::is_evaluated(outcome.code) || outcome.code == Code::stale_request) {
            forwarding_.answered(now, answer);
            continue;
        }
        const bool is_unknown = outcome.code == Code::outcome_unknown;
        const auto given_back = forwarding_.refused(
            now, id,
            {.reason = message,
             .is_final = reply.refuses_for_good && !is_unknown,
             .by_any_leader = reply.refuses_for_good && !is_unknown && outcome.code != Code::unavailable});
        if (given_back) answers_.fail(given_back->write, outcome.code, message);
    }
}

// A keep-alive changes nothing that a read returns. A node without disk space cannot catch up, and deletes
// must still work there.
void Writes::answer_forwarded(Instant now) {
    if (forwarding_.empty()) return;
    const bool cannot_catch_up = full_disk_.refusal_of_waiting_reads().has_value();
    const auto is_applied = [&](const machine::Command& command) {
        return cannot_catch_up || !command.client ||
               std::holds_alternative<machine::LeaseKeepAlive>(command.operation) ||
               replica_.machine.has_applied(command.client, command.sequence);
    };
    for (const auto& [queued, answer] : forwarding_.take_answered(is_applied)) {
        const PendingWrite& write = queued.write;
        note_completed(now, write);
        if (audit_.logs(write.requester))
            audit_.answered(write.requester, queued.command.view(), answer.outcome);
        answer_or_wait(write, answer.outcome, answer.message);
        answers_.release(write.requester, write.bytes);
    }
}

void Writes::expire(Instant now) {
    shed(now);
    for (const PendingWrite& write : proposals_.expire(now))
        answers_.fail(write, Code::outcome_unknown,
                      "no quorum confirmed the write in time; it may or may not be applied");
    for (const auto& [write, why] : forwarding_.expire(now, members_.round_trip())) {
        if (write.may_be_applied) {
            answers_.fail(write, Code::outcome_unknown, why + "; the write may or may not be applied");
        } else {
            answers_.fail(write, Code::unavailable, why + "; nothing was applied");
        }
    }
}

}  // namespace kvbus::node
