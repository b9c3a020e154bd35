#include "node/reads/reads.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "base/mutant.h"
#include "base/overloaded.h"
#include "base/sometimes.h"
#include "machine/permissions.h"
#include "node/reads/usage.h"

namespace kvbus::node {
namespace {

constexpr std::uint64_t number_bytes_max = 9;   // No msgpack integer is longer.
constexpr std::uint64_t scan_budget = 4096;     // One part of a large read visits this many keys.
constexpr std::uint64_t reads_per_removal = 4;  // Removing a key takes as long as this many reads.
constexpr std::size_t reads_per_prefetch = 32;  // More keys would leave the cache before their use.

bool is_scan(const Reads::Query& query) {
    const auto* range = std::get_if<wire::RangeRequest>(&query);
    if (range != nullptr) return !range->query.range_end.empty();
    return std::holds_alternative<Reads::Txn>(query) || std::holds_alternative<wire::UsageRequest>(query);
}

bool asks_serializable(const Reads::Query& query) {
    if (const auto* range = std::get_if<wire::RangeRequest>(&query)) return range->serializable;
    if (const auto* database = std::get_if<wire::DatabaseRequest>(&query)) return database->serializable;
    const auto* auth = std::get_if<wire::AuthRequest>(&query);
    return auth != nullptr && auth->serializable;
}

// Returns the key and the range end of a query, or null pointers.
std::pair<std::string_view*, std::string_view*> views_of(Reads::Query& query) {
    if (auto* range = std::get_if<wire::RangeRequest>(&query))
        return {&range->query.key, &range->query.range_end};
    if (auto* watch = std::get_if<wire::WatchRequest>(&query)) return {&watch->key, &watch->range_end};
    return {};
}

}  // namespace

Reads::Reads(const Config& config, Replica& replica, const Alarms& alarms,
             const LoggedRestrictions& restrictions, Snapshots& snapshots, LogReader& log_reader,
             Logins& logins, LeaseTimes& lease_times, Answers& answers, wire::NodeStatus& counters)
    : config_(config),
      replica_(replica),
      alarms_(alarms),
      restrictions_(restrictions),
      snapshots_(snapshots),
      log_reader_(log_reader),
      logins_(logins),
      lease_times_(lease_times),
      answers_(answers),
      counters_(counters),
      time_left_(replica.machine),
      ranges_(replica.machine, time_left_, answers, reads_per_removal * config.machine.keys_per_part,
              config.memory.range_reply),
      watches_({config.watches_max,
                config.watches_bytes_max,
                {.unsent_bytes_max = config.memory.watch_cache / 2}}),
      lock_queues_(config.campaigns_max) {}

void Reads::serve_read(Requester&& requester, Instant deadline, const Query& query) {
    const auto* range = std::get_if<wire::RangeRequest>(&query);
    if (range != nullptr && range->paging && range->paging->only_holds)
        return ranges_.serve_hold(now_, requester, *range->paging);
    if (mutated(Mutant::local_read)) return answer_read(requester, deadline, query);
    // A separate kvetcd logs the users of certificates in by name, which must work without a quorum.
    const auto* login = std::get_if<wire::LoginRequest>(&query);
    const bool is_serializable =
        asks_serializable(query) || (login != nullptr && login->by_name && !replica_.role.leader);
    if (is_serializable && !must_wait(query)) return answer_read(requester, deadline, query);
    if (!answers_.admit_request(requester, 0)) return;
    if (is_serializable) return postpone({std::move(requester), deadline, query});
    if (gathering_.reads.empty()) gathering_.reads.reserve(gathered_last_);
    gathering_.add({std::move(requester), deadline, query});
}

void Reads::serve_txn(Requester requester, Instant deadline, const machine::Command& txn) {
    const std::size_t bytes = wire::command_bytes_max(txn);
    if (!answers_.admit_request(requester, bytes)) return;
    Pending read{std::move(requester), deadline, std::make_shared<const wire::OwnedCommand>(txn), bytes};
    if (std::get<machine::Txn>(txn.operation).serializable) return postpone(std::move(read));
    gathering_.add(std::move(read));
}

// A watch waits for a ReadIndex if the local state may be too old to have its revision or its permission.
void Reads::serve_watch(Requester requester, Instant deadline, const wire::WatchRequest& request) {
    if (!Watches::is_ahead(request, replica_.machine.revision()) &&
        (!requester.by || check_permission(requester.by, request)))
        return begin_watch(requester, deadline, request);
    serve_read(std::move(requester), deadline, request);
}

// A node without a leader may be partitioned. Ending the hold answers the watches, which informs the client.
void Reads::serve_hold(Instant now, const Requester& requester, const wire::HoldWatchesRequest& request) {
    const bool has_leader = replica_.role.leader.value != 0;
    if (answers_.take_loss(requester.route) || request.restarts || !has_leader)
        watches_.end_hold(requester.route);
    const bool continues = has_leader && watches_.hold(now, requester.route, replica_.machine);
    answers_.reply(requester, wire::append_hold_watches_reply, wire::HoldWatchesReply{continues});
}

// A client's first request names no index: the ReadIndex says how recent the snapshot must be.
void Reads::serve_snapshot(Requester requester, Instant deadline, const wire::SnapshotRequest& request) {
    if (request.at_least) return snapshots_.serve_manifest(requester, deadline, request);
    serve_read(std::move(requester), deadline, request);
}

void Reads::serve_renewal(Requester requester, Instant deadline, const Renewal& renewal) {
    if (mutated(Mutant::renewal_without_quorum)) return answer_renewal(requester, renewal);
    serve_read(std::move(requester), deadline, renewal);
}

void Reads::on_lease_time(const wire::LeaseTimeReply& reply) {
    const auto waiting = lease_times_.take(reply);
    if (!waiting) return;
    if (!alarms_.is_trusted())
        return answers_.error(waiting->requester, Code::unavailable, alarms_.why_untrusted());
    answer_read(waiting->requester, waiting->deadline, TimedLeaseStatus{waiting->request, reply.left});
}

// --- waiting for a ReadIndex -------------------------------------------------------------------------------

void Reads::Group::add(Pending&& read) {
    if (const auto [key, range_end] = views_of(read.query); key != nullptr) {
        keys.append(*key).append(*range_end);
        read.key_bytes = static_cast<std::uint32_t>(key->size());
        read.range_end_bytes = static_cast<std::uint32_t>(range_end->size());
    }
    reads.push_back(std::move(read));
}

void Reads::Group::restore_views() {
    std::string_view rest = keys;
    for (Pending& read : reads) {
        if (const auto [key, range_end] = views_of(read.query); key != nullptr) {
            *key = rest.substr(0, read.key_bytes);
            *range_end = rest.substr(read.key_bytes, read.range_end_bytes);
        }
        rest.remove_prefix(read.key_bytes + read.range_end_bytes);
    }
}

void Reads::submit(Instant now) {
    if (now >= next_probe_ && replica_.role.leader) {
        gathering_.is_probe = true;
        next_probe_ = never;
        probe_overdue_at_ = now + config_.raft.election_timeout_max;
    }
    if (!gathering_.empty()) {
        gathered_last_ = gathering_.reads.size();
        groups_.push_back(std::exchange(gathering_, {}));
    }
    for (Group& group : groups_) {
        if (group.index || group.asked != never) continue;
        const auto id = replica_.core.read(now);
        if (!id.ok()) return;
        if (!group.id || mutated(Mutant::late_read_grant_ignored)) group.id = *id;
        group.asked = now;
    }
}

void Reads::granted(const raft::ReadGrant& grant) {
    bool is_wanted = false;
    for (Group& group : groups_) {
        if (group.index) continue;
        if (!group.id || group.id > grant.id) break;
        group.index = grant.index;
        is_wanted = true;
    }
    if (!is_wanted) sometimes(Sometimes::grant_no_longer_wanted);
}

void Reads::leader_changed() {
    for (auto& group : groups_) {
        if (group.index) continue;
        sometimes(Sometimes::reads_asked_again_after_leader_change);
        group.asked = never;
    }
}

bool Reads::is_ready(const Group& group) const {
    if (!group.index) return false;
    if (mutated(Mutant::read_granted_before_applied)) return true;
    if (*group.index <= replica_.applied.index) return true;
    sometimes(Sometimes::read_waits_for_the_map);
    return false;
}

void Reads::expire(Instant now) {
    for (LeaseTimes::Waiting& waiting : lease_times_.take_overdue(now)) {
        if (now < waiting.deadline) {
            serve_read(std::move(waiting.requester), waiting.deadline, waiting.request);
        } else {
            answers_.error(waiting.requester, Code::timeout,
                           "the leader did not tell the lease's time left in time");
        }
    }
    const auto is_late = [&](const Pending& read) { return read.deadline <= now; };
    for (Group& group : groups_) {
        if (!group.index && group.asked <= now - config_.resend_interval()) {
            sometimes(Sometimes::reads_asked_again_after_silence);
            ++counters_.slow_read_indexes;
            group.asked = never;
        }
        if (std::ranges::none_of(group.reads, is_late)) continue;
        sometimes(Sometimes::read_expired);
        if (!group.index) ++counters_.failed_read_indexes;
        const Error why = replica_.role.leader
                              ? Error{Code::timeout, "no quorum confirmed the read in time"}
                              : Error{Code::unavailable, "there is no leader to confirm the read"};
        Group before{.keys = std::exchange(group.keys, {}), .reads = std::exchange(group.reads, {})};
        before.restore_views();
        for (Pending& read : before.reads) {
            if (is_late(read)) {
                answers_.fail(read, why.code, why.message);
            } else {
                group.add(std::move(read));
            }
        }
    }
    std::erase_if(groups_, std::mem_fn(&Group::empty));
    for (const Group& scan : backlog_.take_if([&](const Group& each) { return is_late(each.reads.front()); }))
        answers_.fail(scan.reads.front(), Code::timeout,
                      "the read waited too long behind other large reads; try another member");
}

void Reads::refuse_waiting_for_entries(const Error& why) {
    const Index last = replica_.core.status().last;
    for (Group& group : groups_) {
        if (!group.index || *group.index <= last) continue;
        for (const Pending& read : std::exchange(group.reads, {})) {
            sometimes(Sometimes::read_refused_for_lack_of_room);
            answers_.fail(read, why.code, why.message);
        }
        group.keys.clear();
    }
    std::erase_if(groups_, std::mem_fn(&Group::empty));
    watches_.refuse_all(why, answers_);
    lock_queues_.refuse_all({Code::outcome_unknown, why.message}, answers_);  // The keys stay queued.
}

// --- answering ---------------------------------------------------------------------------------------------

void Reads::answer(Instant now) {
    now_ = now;
    time_left_.turn(now);
    ranges_.advance(now);
    answer_backlog();
    answer_granted(now);
    if (const auto revision = replica_.machine.auth().state().revision;
        std::exchange(auth_revision_, revision) != revision) {
        watches_.restart(WatchPosition::after(replica_.machine.revision()).revision);
        lock_queues_.restart();
    }
    watches_.answer(now, replica_.machine, answers_);
    replica_.machine.retain_events_from(watches_.oldest_needed());
    lock_queues_.answer(now, replica_.machine, answers_);
}

void Reads::answer_granted(Instant now) {
    now_ = now;
    time_left_.turn(now);
    std::erase_if(groups_, [&](Group& group) {
        if (!is_ready(group)) return false;
        answer_group(group);
        return true;
    });
    scan_cost_ = 0;
}

void Reads::answer_group(Group& group) {
    if (group.is_probe) {
        has_caught_up_ = true;
        probe_overdue_at_ = never;
        if (config_.read_probe_interval > Duration{}) next_probe_ = now_ + config_.read_probe_interval;
    }
    group.restore_views();
    std::array<std::string_view, reads_per_prefetch> keys;
    for (std::span<Pending> rest = group.reads; !rest.empty();) {
        const auto reads = rest.first(std::min(keys.size(), rest.size()));
        rest = rest.subspan(reads.size());
        std::size_t keyed = 0;
        for (const Pending& read : reads)
            if (const auto* range = std::get_if<wire::RangeRequest>(&read.query))
                keys[keyed++] = range->query.key;
        replica_.machine.prefetch(std::span(keys).first(keyed), Access::read);
        for (Pending& read : reads) {
            if (must_wait(read.query)) {
                postpone(std::move(read));
            } else {
                answer_pending(read);
            }
        }
    }
}

bool Reads::may_scan() const {
    return scan_cost_ < scan_budget && !ranges_.is_full();
}

bool Reads::must_wait(const Query& query) const {
    return (!may_scan() || !backlog_.empty()) && is_scan(query);
}

// The cost of a scan is not known beforehand, so each takes a whole turn of its caller.
void Reads::postpone(Pending&& scan) {
    const Flow flow = flow_of(scan.requester);
    Group group;
    group.add(std::move(scan));
    backlog_.push(flow, FairQueue<Group>::turn_cost, std::move(group));
}

void Reads::answer_backlog() {
    while (!backlog_.empty() && may_scan()) {
        Group scan = backlog_.pop();
        scan.restore_views();
        answer_pending(scan.reads.front());
    }
}

void Reads::answer_pending(const Pending& read) {
    if (alarms_.is_trusted()) {
        answer_read(read.requester, read.deadline, read.query);
    } else {
        answers_.error(read.requester, Code::unavailable, alarms_.why_untrusted());
    }
    answers_.release(read.requester, read.bytes);
}

Result<void> Reads::check_permission(CredentialId by, const Query& query) const {
    return restrictions_.check_both(
        [&](const machine::Auth& auth) { return check_permission(auth, by, query); });
}

Result<void> Reads::check_permission(const machine::Auth& auth, CredentialId by, const Query& query) const {
    const machine::Machine& machine = replica_.machine;
    const auto check_lease_status = [&](const wire::LeaseStatusRequest& status) {
        return status.with_keys ? machine.check_lease_keys(by, status.lease) : machine::check_user(auth, by);
    };
    const Overloaded check{
        [&](const wire::RangeRequest& range) {
            return machine::check_access(auth, by, Access::read, {range.query.key, range.query.range_end});
        },
        [&](const wire::WatchRequest& watch) {
            return machine::check_access(auth, by, Access::read, {watch.key, watch.range_end});
        },
        check_lease_status,
        [&](const TimedLeaseStatus& status) { return check_lease_status(status.request); },
        [&](const Renewal&) { return Result<void>{}; },  // Writes has checked the permission.
        [&](const wire::UsageRequest& usage) {
            return machine::check_access(auth, by, Access::read,
                                         machine::OwnedSpan::of_prefix(usage.prefix).view());
        },
        [&](const wire::SnapshotRequest&) { return machine::check_root(auth, by, "take a backup"); },
        [&](const wire::DatabaseRequest&) { return machine::check_root(auth, by, "take a backup"); },
        [&](const wire::LogRequest&) { return machine::check_root(auth, by, "take a backup"); },
        [&](const Txn& txn) { return machine.check_permission(auth, txn->view()); },
        [&](const wire::LeasesRequest&) { return machine.check_all_leases(by); },
        [&](const wire::AuthRequest&) { return machine::check_user(auth, by); },
        [&](const wire::LoginRequest&) { return machine::check_user(auth, by); }};
    return std::visit(check, query);
}

void Reads::answer_read(const Requester& requester, Instant deadline, const Query& query) {
    if (requester.by) {
        if (const Result<void> allowed = check_permission(requester.by, query); !allowed)
            return answers_.error(requester, allowed.error());
    }
    ++counters_.reads_served;
    const Overloaded answer{
        [&](const wire::RangeRequest& range) {
            scan_cost_ += ranges_.serve(now_, requester, deadline, range) / RangeReads::bytes_per_key;
        },
        [&](const wire::LeaseStatusRequest& request) {
            answer_lease_status(requester, deadline, request, lease_times_.known(now_, request.lease));
        },
        [&](const TimedLeaseStatus& status) {
            answer_lease_status(requester, deadline, status.request, status.left);
        },
        [&](const Renewal& renewal) { answer_renewal(requester, renewal); },
        [&](const wire::LeasesRequest&) { answer_leases(requester); },
        [&](const wire::UsageRequest& request) { answer_usage(requester, request); },
        [&](const wire::AuthRequest& request) { logins_.answer(requester, request); },
        [&](const wire::LoginRequest& request) { logins_.answer(now_, requester, request); },
        [&](const wire::WatchRequest& watch) {
            sometimes(Sometimes::watch_from_the_future_waited);
            begin_watch(requester, deadline, watch);
        },
        [&](const wire::SnapshotRequest& request) {
            snapshots_.serve_manifest(requester, deadline, {replica_.applied.index, request.reads});
        },
        [&](const wire::DatabaseRequest& request) { snapshots_.serve_database(now_, requester, request); },
        [&](const wire::LogRequest& request) { log_reader_.serve(now_, requester, request); },
        [&](const Txn& txn) { answer_txn(requester, std::get<machine::Txn>(txn->view().operation)); }};
    const std::uint64_t visited = replica_.machine.keys_visited();
    std::visit(answer, query);
    scan_cost_ += replica_.machine.keys_visited() - visited;
}

void Reads::answer_txn(const Requester& requester, const machine::Txn& txn) {
    if (!answers_.admit_reply(requester)) return;
    const machine::Outcome outcome = replica_.machine.read(txn);
    const std::size_t bytes = outcome.answer ? wire::answer_bytes_max(*outcome.answer) : 0;
    scan_cost_ += bytes / RangeReads::bytes_per_key;
    if (answers_.admit_reply(requester, bytes)) answers_.outcome(requester, outcome);
}

// After a change of leader, the ReadIndex has confirmed another leader than the one that made the renewal.
void Reads::answer_renewal(const Requester& requester, const Renewal& renewal) {
    bool is_confirmed = replica_.leads() && replica_.role.term == renewal.term;
    if (mutated(Mutant::renewal_confirmed_by_next_leader)) is_confirmed = true;
    if (!is_confirmed)
        return answers_.error(requester, Code::unavailable,
                              "the leader changed before it confirmed the keep-alive");
    const auto answer = std::make_shared<const machine::Answer>(machine::Answer{renewal.answer});
    answers_.outcome(requester, {Code::ok, renewal.revision, 0, answer});
}

void Reads::answer_lease_status(const Requester& requester, Instant deadline,
                                const wire::LeaseStatusRequest& request,
                                std::optional<std::chrono::milliseconds> left_at_leader) {
    auto status = replica_.machine.lease(request.lease, request.with_keys);
    if (!status) return answers_.outcome(requester, {.code = Code::lease_not_found});
    if (status->is_delegated && !left_at_leader)
        return lease_times_.ask_leader(now_, {requester, deadline, request});
    status->left =
        status->is_delegated ? std::min(*left_at_leader, status->granted) : time_left_.adjust(status->left);
    std::size_t bytes = 0;
    for (const std::string_view key : status->keys)
        bytes += key.size() + number_bytes_max;
    if (bytes > wire::limits::reply_bytes_max)
        return answers_.error(requester, Code::too_large,
                              "lease: its keys do not fit one answer; ask without them");
    answers_.large_reply(requester, bytes, wire::append_lease_status_reply, *status);
}

void Reads::answer_leases(const Requester& requester) {
    const std::size_t bytes = replica_.machine.lease_count() * number_bytes_max;
    if (bytes > wire::limits::reply_bytes_max)
        return answers_.error(requester, Code::too_large, "leases: there are too many for one answer");
    answers_.large_reply(requester, bytes, [&](std::string& out, const wire::ReplyHead& head) {
        wire::append_leases_reply(out, head, replica_.machine.leases());  // Runs only for an admitted reply.
    });
}

void Reads::answer_usage(const Requester& requester, const wire::UsageRequest& request) {
    const UsagePart part = usage_of(replica_.machine, request, scan_budget);
    std::size_t bytes = 0;
    for (const PrefixUsage& usage : part.prefixes)
        bytes += sizeof usage + usage.prefix.size();
    answers_.large_reply(requester, bytes, wire::append_usage_reply, part);
}

}  // namespace kvbus::node
