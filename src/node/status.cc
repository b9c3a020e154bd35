// A node's report of itself. Each figure of the status has one place: a counter where it is counted, a figure
// of the process in Config::add_process_figures, and any other figure here.
#include <algorithm>

#include "base/version.h"
#include "node/state.h"
#include "wire/founding.h"

namespace kvbus::node {

wire::NodeStatus Node::State::status(Instant now) const {
    wire::NodeStatus status = counters;
    status.erasures = replica.machine.privacy().erasures.count;
    status.files_to_erase = disk_history.files_to_erase();
    if (config.add_process_figures) config.add_process_figures(status);
    if (config.certificate) status.certificate = config.certificate();
    status.client_connections += clients.api_connections();
    status.name = config.name;
    status.version = KVBUS_VERSION;
    status.uptime_ms = static_cast<std::uint64_t>(to_milliseconds(now - started));
    status.reads_level = config.reads.value;
    status.memory_limit_bytes = config.memory_limit_bytes;
    // The lowest limit applies to all members, and under kvbus-etcd a client cannot ask the others.
    if (const std::uint64_t lowest = membership.members().lowest_memory_limit().second;
        follows_etcd(config.form) && lowest != 0 &&
        (config.memory_limit_bytes == 0 || lowest < config.memory_limit_bytes))
        status.memory_limit_bytes = lowest;
    status.has_keys = config.keys.has_value();
    if (!config.plain_url.empty())
        status.plain_idle_ms = 1 + static_cast<std::uint64_t>(to_milliseconds(now - last_plain_request));
    status.alarms = alarms.list(now);
    status.watches = reads.watches().size();
    status.campaigns = reads.lock_queues().size();
    status.proposals = writes.proposed();
    status.queued_calls = writes.queued();
    clients.add_overload_figures(status);
    status.requests = traffic.latencies();
    status.requests_slow = traffic.slow_requests();
    status.requests_failed = answers.failures();
    status.requests_under_way = config.in_flight_requests_max - answers.requests_left();
    status.disk_free_min_bytes = config.disk_free_bytes_min;

    const raft::Status raft = replica.core.status();
    const bool follows = replica.role.kind == raft::RoleKind::follower;
    status.role = replica.leads() ? "leader" : follows ? "follower" : "candidate";
    if (config.raft.is_witness) status.role = "witness";
    status.witnesses = replica.core.membership().witnesses;
    status.witness_stands_in = replica.core.holders().empty() ? 0 : 1;
    status.is_blank_witness = config.raft.is_witness && !replica.core.witness_record() ? 1 : 0;
    status.leader_priority = config.leader_priority;
    status.is_stood_in_for = replica.core.is_stood_in_for() ? 1 : 0;
    status.witness_lacks_record = replica.core.record_state() == raft::RecordState::stored ? 0 : 1;
    witnesses.add_report_to(status);
    followers.add_figures(now, status);
    status.is_learner = std::ranges::binary_search(replica.core.membership().learners, config.self);
    status.commit = raft.commit.value;
    status.applied = replica.applied.index.value;
    status.last = raft.last.value;
    status.durable = raft.durable.value;
    status.log_start = raft.log_start.value;
    status.snapshot_index = raft.snapshot.value;
    status.members = membership.members().list();
    status.peers = peers_status(now, raft);
    status.snapshot_bytes = snapshots.current_bytes();

    const machine::Machine& machine = replica.machine;
    status.is_purging = purge.is_pending() ? 1 : 0;
    status.state_hash = machine.state_hash();
    status.records_hash = machine.records_hash().value_or(0);
    status.operations = machine.operation_counts();
    status.held_level = membership.members().held_level().value;
    status.keys = machine.key_count();
    status.bytes = machine.bytes();
    status.sessions = machine.session_count();
    status.history_bytes = machine.history_bytes();
    status.compacted = machine.compacted();
    status.leases = machine.lease_count();
    status.migration_phase = static_cast<std::uint64_t>(machine.migration().phase);
    status.migration_source = machine.migration().source;
    status.memory_bytes = machine.memory_bytes();
    status.level = machine.level().value;
    memory.add_figures(status);
    offsite_copies.add_figures(now, status);
    if (snapshots.has_dropped_state()) status.applied = status.state_hash = 0;

    const Disk::Usage disk = ports.disk.usage();
    status.disk_bytes = disk.bytes;
    status.disk_free_bytes = disk.free_bytes;
    status.disk_syncs = disk.syncs;
    return status;
}

std::vector<PeerStatus> Node::State::peers_status(Instant now, const raft::Status& raft) const {
    std::vector<PeerStatus> all;
    for (const Member& member : membership.members().list()) {
        if (member.id == config.self) continue;
        const auto follower = std::ranges::find(raft.followers, member.id, &raft::FollowerStatus::id);
        const Duration silence = now - std::max(started, health.last_heard(member.id));
        all.push_back({.id = member.id,
                       .name = member.name,
                       .is_learner = member.learner,
                       .silence_ms = static_cast<std::uint64_t>(to_milliseconds(silence)),
                       .lag = follower == raft.followers.end() || membership.members().is_witness(member.id)
                                  ? 0
                                  : raft.last - follower->match,
                       .runs_twice = membership.runs_twice(now, member.id)});
    }
    return all;
}

Health Node::health() const {
    const Alarms& alarms = state_->alarms;
    if (alarms.is_raised(AlarmType::corrupt)) return Health::corrupt;
    if (alarms.is_raised(AlarmType::split)) return Health::split;
    if (!state_->replica.role.leader) return Health::no_leader;
    if (!serving()) return Health::behind;
    if (alarms.is_raised(AlarmType::no_space)) return Health::no_space;
    if (state_->reads.is_stalled()) return Health::behind;
    if (alarms.is_raised(AlarmType::memory)) return Health::memory;
    return state_->full_disk.leads_full_majority() ? Health::most_full : Health::good;
}

bool Node::State::is_serving() const {
    return reads.has_caught_up() && replica.role.leader && alarms.is_trusted() && !membership.is_removed();
}

bool Node::serving() const {
    if (state_->config.raft.is_witness) return core().role().leader && core().witness_record();
    if (!state_->bootstrap.is_complete()) return false;
    return state_->config.has_users() ? state_->knows_all_keys() : state_->is_serving();
}
bool Node::has_lost_log() const {
    // A restored backup has no founding until the node has got one from a leader.
    const LostEntries& lost = state_->lost_entries;
    return lost.has_lost_all() || (lost.is_old_copy() && wire::founding_of(core().membership()).id == 0);
}

bool Node::is_removed() const {
    return state_->membership.is_removed();
}
wire::NodeStatus Node::status(Instant now) const {
    wire::NodeStatus status = state_->status(now);
    status.header = state_->answers.header();
    return status;
}
bool Node::is_short_of_memory() const {
    return state_->memory.pressure() >= Pressure::drops_history;
}
WriteCredit Node::write_credit(Instant now) const {
    return state_->writes.credit(now);
}
std::vector<Alarm> Node::alarms(Instant now) const {
    return state_->alarms.list(now);
}
const machine::Machine& Node::machine() const {
    return state_->replica.machine;
}
const raft::Core& Node::core() const {
    return state_->replica.core;
}

}  // namespace kvbus::node
