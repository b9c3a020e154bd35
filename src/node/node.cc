#include "node/node.h"

#include <algorithm>
#include <utility>

#include "base/latencies.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "node/apply.h"
#include "node/state.h"

namespace kvbus::node {
namespace {

constexpr Duration expiry_interval = std::chrono::milliseconds{20};
constexpr Duration slow_apply_min = std::chrono::milliseconds{100};  // as in etcd

// A copy of a write may wait in one stopped process, and then in the leader's. The rest of the time for which
// sessions remember it is left for the network and the client's own patience.
Duration standstill_max(const Config& config) {
    return config.machine.session_idle_max / 4;
}

bool carries_log(const raft::Message& message) {
    const auto* append = std::get_if<raft::Append>(&message.body);
    return append != nullptr ? !append->entries.empty()
                             : std::holds_alternative<raft::InstallSnapshot>(message.body);
}

std::string describe(const raft::Role& role, const Members& members) {
    const auto term = " in term " + std::to_string(role.term.value);
    if (role.kind == raft::RoleKind::leader) return "leads" + term;
    const Member* leader = members.find(role.leader);
    return (leader != nullptr ? "follows " + leader->name : "has no leader") + term;
}

// A bug for the simulator.
void differ_on_purpose(NodeId self, Replica& replica) {
    constexpr std::uint64_t every = 64;
    if (self != NodeId{1} || replica.applied.index.value % every != 0) return;
    const machine::LeaseGrant grant{LeaseId{replica.applied.index.value}, std::chrono::hours{24}};
    (void)replica.machine.apply(machine::without_session(grant));
}

}  // namespace

Node::State::State(Config settings, Boot boot, Ports outside, Instant now)
    : config(std::move(settings)),
      ports(outside),
      replica{raft::Core(config.raft, boot.raft, now), std::move(boot.machine), boot.raft.base},
      newcomer(config.raft, boot.raft),
      bootstrap(config, boot.raft, replica, membership.members(), answers),
      health(config, replica, ports.disk, peers, membership.members(), alarms, boot.corrupt, now),
      snapshots(config, replica, ports.disk, disk_governor, peers, answers,
                boot.snapshot ? &*boot.snapshot : nullptr, boot.log_bytes),
      purge(config, replica, ports.disk, snapshots, boot.purged),
      log_reader(replica, ports.disk, answers, now),
      offsite_copies(ports.disk, boot.offsite_copies, now),
      started(now) {
    answers.on_denial([this](const Requester& requester, Code code, std::string_view why) {
        audit.refused(requester, code, why);
    });
    if (config.raft.is_witness) replica.machine.raise_level(machine::level_witness);
    alarms.set_witness(config.raft.is_witness);
    update_reply_header();
}

void Node::State::turn(Instant now) {
    ++counters.loop_turns;
    if (replica.leads() && now - last_turn > 2 * config.raft.heartbeat_interval &&
        membership.members().list().size() > 1)
        ++counters.late_heartbeats;
    last_turn = now;
    long_work.turn_began(now, writes.any_pending(), counters.writes_applied);
    audit.set_time(now);
    note_revision(now);
    clients.settle(now);
    manage_disk(now);
    if (withheld && !snapshots.throttles_log()) keep_promises(now, *std::exchange(withheld, std::nullopt));
    replica.core.tick(now);
    membership.turn(now);
    full_disk.turn(now);
    resignation.turn(now);
    clean_stop.turn(now);
    preferred_leader.turn(now);
    if (health.check_other_foundings(now)) on_standing_changed(now);
    health.check_foreign_peers(now);
    if (!bootstrap.is_complete())
        bootstrap.turn(now, writes.cancellations(),
                       [&](Requester requester, Instant deadline, wire::Request& request) {
                           serve(now, std::move(requester), deadline, request);
                       });

    founding.turn(now);
    member_changes.submit(now);
    for (const machine::UseToken& token : logins.take_uses(now))
        writes.record(now, token);
    followers.turn(now);
    writes.drop_unwanted(now);
    if (may_submit_writes()) writes.submit(now);
    if (!config.raft.is_witness) reads.submit(now);
    carry_out_ready(now);
    // A write that stores nothing and waits for nothing is durable already, and the core may then have more.
    while (const auto durable = promises.durable_already()) {
        keep_promises(now, *durable);
        carry_out_ready(now);
    }

    clean_stop.turn(now);  // The role may have changed.
    writes.answer_forwarded(now);
    writes.extend_clock(now);
    member_changes.answer(now);
    witnesses.update_alarm(now);
    const bool is_blank_witness = config.raft.is_witness && !replica.core.witness_record();
    health.log_outage(now, newcomer.has_nothing() || is_blank_witness, lost_entries.is_old_copy(),
                      snapshots.is_fetching());
    if (health.scrub(now)) on_standing_changed(now);
    if (health.verify(now)) on_standing_changed(now);
    if (snapshots.needs_state_dropped()) drop_state(now);
    // Replies to writes do not wait for this turn's part of a sweep, a large read or the watches.
    if (replica.machine.unswept_through() || reads.deadline() <= now) send_replies();
    if (long_work.is_paused()) {
        reads.answer_granted(now);
    } else {
        if (memory.should_sweep()) replica.machine.sweep();
        reads.answer(now);
    }
    if (const auto refusal = full_disk.refusal_of_waiting_reads()) reads.refuse_waiting_for_entries(*refusal);
    expire(now);
    send_replies();
    disk_history.turn(now, alarms.is_trusted(), reads.has_caught_up());
    if (alarms.is_trusted()) purge.turn(now);

    manage_memory(now);
    // No reply waits for a step of a snapshot, but those to requests for a backup.
    if (!long_work.is_paused())
        snapshots.turn(now, alarms.is_trusted(), disk_history.durable_end(), long_work.has_many_writes(now));
    if (const Revision compacted = snapshots.awaited_history()) disk_history.make_durable(compacted);
    counters.client_frames_out += answers.flush();
}

void Node::State::manage_disk(Instant now) {
    if (!disk_governor.is_due(now)) return;
    DiskLoad load = snapshots.disk_load();
    load.is_purging = purge.is_pending();
    disk_governor.turn(now, load);
}

void Node::State::manage_memory(Instant now) {
    if (memory.turn(now)) publish_memory_limits(now);
    for (const Requester& requester : memory.take_defragmented(now))
        answers.reply(requester, wire::append_status_reply, status(now));

    // A running snapshot would have to write out all that is released, while writers wait for that memory.
    if (alarms.is_raised(AlarmType::memory) && replica.machine.has_release_backlog())
        snapshots.yield_to_memory();
}

// To the alarms, in this node's handshakes, and in a leader's following entries.
void Node::State::publish_memory_limits(Instant now) {
    const auto [smallest, limit] = membership.members().lowest_memory_limit();
    alarms.set_peer_memory_max(membership.members().name_of(smallest), limit);
    membership.set_state_bytes_max(memory.state_bytes_max(snapshots.is_fetching()));
    if (replica.leads() && replica.machine.level() >= machine::level_memory_limits)
        writes.limit_memory(now, memory_limits_for(config, membership.members().lowest_state_bytes_max()));
}

// Until on_installed() the node only votes. Its commit index stands still: see deliver().
void Node::State::drop_state(Instant now) {
    alarms.set_state_dropped(!mutated(Mutant::dropped_state_serves_reads));
    replica.core.abstain(now, true);
    on_standing_changed(now);
    reads.on_values_moved();
    snapshots.drop_state_and_load();
}

void Node::State::send_replies() {
    for (auto& reply : answers.take_forwarded()) {
        const std::size_t bytes = peers.send(reply.to, std::move(reply.body), Lane::forwarded);
        if (bytes >= Peers::large_frame_bytes) replica.core.link_is_busy(reply.to, bytes);
    }
    counters.client_frames_out += answers.flush();
}

// Messages leave before the write is queued, so that followers write in parallel with us (thesis 10.2.1).
void Node::State::carry_out_ready(Instant now) {
    witnesses.update_witness_config();
    raft::Ready ready = replica.core.take(std::move(spare_envelopes));
    const Members& members = membership.members();
    for (auto& envelope : ready.send) {
        if (!carries_log(envelope.message) || members.may_read(envelope.to, replica.machine.level()))
            peers.send(envelope.to, std::move(envelope.message));
    }
    ready.send.clear();
    spare_envelopes = std::move(ready.send);
    if (ready.write) {
        counters.log_entries += ready.write->append.size();
        for (const raft::Entry& entry : ready.write->append)
            counters.log_bytes_written += entry.data.size();
        newcomer.will_store(*ready.write);
        if (promises.add(*ready.write)) ports.disk.submit(std::move(*ready.write));
    }
    for (auto& fetch : ready.fetch)
        ports.disk.fetch(fetch);
    for (const auto& entry : ready.apply)
        apply(now, entry);
    for (const auto& grant : ready.reads)
        reads.granted(grant);
    if (ready.has_new_members) membership.on_new_members(now);
    if (ready.offer && members.can_reach(ready.offer->holder)) snapshots.on_offer(now, *ready.offer);
    if (ready.role) on_role(now, *ready.role);
    restrictions.update();
    update_reply_header();
}

void Node::State::keep_promises(Instant now, raft::WriteId through) {
    auto settled = promises.persisted(through);
    replica.core.persisted(now, settled.through);
    for (auto& envelope : settled.send) {
        // One sync may have covered the promised entries and those of a newer term that replaced them.
        bool is_outdated = envelope.message.term < replica.core.role().term;
        if (mutated(Mutant::promise_of_older_term_kept)) is_outdated = false;
        if (is_outdated) sometimes(Sometimes::promise_kept_too_late);
        if (!is_outdated) peers.send(envelope.to, std::move(envelope.message));
    }
}

// While a node catches up, it applies revisions long after they were written.
void Node::State::note_revision(Instant now) {
    if (reads.has_caught_up()) revision_times.note(now, replica.machine.revision());
    disk_history.note_time(now, reads.has_caught_up());
}

void Node::State::apply(Instant now, const raft::Entry& entry) {
    const machine::Machine& machine = replica.machine;
    KV_CHECK(!snapshots.has_dropped_state(), "nothing commits at a node without its state");
    const std::uint64_t visited_before = machine.keys_visited();
    const machine::Level level_before = machine.level();
    const std::size_t cluster_keys_before = machine.auth().state().cluster_keys.size();
    founding.will_apply(entry);
    counters.writes_applied += writes.apply(now, entry);
    note_revision(now);
    if (mutated(Mutant::state_differs_on_one_node)) differ_on_purpose(config.self, replica);
    health.verifier().applied(entry.id.index, machine.replica_hash());
    if (config.archive) config.archive(entry, machine.state_hash());
    if (entry.type == raft::EntryType::commands) log_reader.state_changed(now);
    memory.applied(entry);
    snapshots.applied(entry, machine.keys_visited() - visited_before);
    if (entry.type == raft::EntryType::membership) membership.on_members_applied();
    if (machine.auth().state().cluster_keys.size() != cluster_keys_before)
        membership.on_cluster_keys_changed();
    if (machine.level() == level_before) return;
    publish_memory_limits(now);
    log_info("member " + config.name + ": the cluster is at level " + std::to_string(machine.level().value) +
             " now, and its members cannot go back to a release that does not know it");
}

// A node that begins or stops to lead is its own new or former leader, so the first test covers that too.
void Node::State::on_role(Instant now, const raft::Role& role) {
    const raft::Role before = std::exchange(replica.role, role);
    if (before.term == role.term && before.leader == role.leader) return;
    log_info("member " + config.name + " " + describe(role, membership.members()));
    if (role.leader) ++counters.leader_changes;
    preferred_leader.on_leader(now, role.leader);
    if (before.kind == raft::RoleKind::leader) writes.stopped_leading();
    writes.leader_changed();
    reads.leader_changed();
    member_changes.leader_changed();
    followers.leader_changed();
    membership.check_own_removal();
    if (!replica.leads()) return;
    ++counters.elections;
    writes.began_leading(now);
    publish_memory_limits(now);
}

void Node::State::on_installed(Instant now) {
    alarms.set_state_dropped(false);
    replica.core.abstain(now, !alarms.is_trusted());
    ++counters.snapshots_installed;
    log_reader.state_changed(now);
    health.verifier().installed(replica.applied.index, replica.machine.replica_hash());
    reads.on_state_replaced();
    disk_history.note_time(now, false);
    membership.on_members_applied();
    if (mutated(Mutant::revision_of_the_machine_before)) return;
    update_reply_header();
}

void Node::State::on_standing_changed(Instant now) {
    if (!alarms.is_trusted()) {
        const Error why{Code::unavailable, alarms.why_untrusted()};
        reads.refuse_waiting_for_changes(why);
        snapshots.abandon(why);
    }
    carry_out_ready(now);  // a leader that is not trusted has stepped down
}

// At intervals, since it looks at every pending request.
void Node::State::expire(Instant now) {
    if (!writes.any_pending() && !reads.any_pending()) {
        next_expiry = never;
    } else if (next_expiry == never) {
        next_expiry = now + expiry_interval;
    } else if (now >= next_expiry) {
        writes.expire(now);
        reads.expire(now);
        next_expiry = now + expiry_interval;
    }
}

void Node::State::update_reply_header() {
    answers.set_header({.cluster = config.cluster,
                        .node = config.self,
                        .term = replica.role.term.value,
                        .revision = replica.machine.revision(),
                        .leader = replica.role.leader});
}

Node::Node(Config config, Boot boot, Ports ports, Instant now)
    : state_(std::make_unique<State>(std::move(config), std::move(boot), ports, now)) {}
Node::~Node() = default;

void Node::turn(Instant now) {
    state_->turn(now);
}
void Node::turn_ended(Instant now) {
    state_->clients.settle(now);
    wire::NodeStatus& counters = state_->counters;
    if (std::exchange(state_->writes_timed, counters.writes_applied) != counters.writes_applied) {
        record(counters.applies, now - state_->last_turn);
        if (now - state_->last_turn > slow_apply_min) ++counters.slow_applies;
    }
    state_->long_work.turn_ended(now, state_->counters.writes_applied, state_->ports.replies.pile_up());
}
bool Node::should_yield(Instant now) const {
    return state_->next_long_work() <= now && state_->long_work.may_yield(now);
}
void Node::yielded(Instant from, Instant to) {
    state_->long_work.yielded(from, to);
}

void Node::change_settings(Instant now, const Config& config) {
    Config& own = state_->config;
    own.request_timeout = config.request_timeout;
    own.disk_free_bytes_min = config.disk_free_bytes_min;
    own.memory_limit_bytes = config.memory_limit_bytes;
    own.memory = config.memory;
    own.raft.log_window_bytes = config.raft.log_window_bytes;
    own.history_age_min = config.history_age_min;
    own.machine.history = config.machine.history;
    own.snapshots = config.snapshots;
    own.txn_operations_max = config.txn_operations_max;
    own.held_level = config.held_level;
    own.leader_priority = config.leader_priority;
    own.settings = config.settings;
    state_->membership.on_new_settings();
    state_->alarms.change_limits({own.disk_free_bytes_min, own.memory_limit_bytes});
    state_->snapshots.on_new_settings();
    state_->writes.on_new_settings(now);
}

void Node::set_api_clients(ApiClients* clients) {
    state_->clients.set_api_clients(clients);
}

void Node::begin_to_stop(Instant now) {
    state_->clean_stop.begin(now);
}
bool Node::may_stop() const {
    return state_->clean_stop.is_complete();
}

void Node::store_commit_index(Instant now) {
    state_->replica.core.store_commit();
    state_->turn(now);
}

void Node::flush_history() {
    if (state_->alarms.is_trusted()) state_->disk_history.flush();
}

// To Raft a withheld completion is a slow disk, so its flow control slows the writers, at a leader or a
// follower.
void Node::persisted(Instant now, raft::WriteId through) {
    state_->withheld = through;
    if (state_->snapshots.throttles_log()) return sometimes(Sometimes::log_waits_for_snapshot_queue);
    state_->withheld.reset();
    state_->keep_promises(now, through);
}

LogPosition Node::log_position() const {
    return {state_->config.cluster, core().durable(), wire::newest_epoch_of(core().membership()).id};
}

std::uint64_t Node::disk_bytes_needed() const {
    return state_->disk_governor.archive_leaves_free();
}

DatabaseFiles* Node::database_files() {
    return state_->alarms.is_trusted() ? &state_->snapshots.databases() : nullptr;
}

std::optional<FinalState> Node::take_final_state() {
    if (!state_->alarms.is_trusted()) return std::nullopt;
    Replica& replica = state_->replica;
    state_->snapshots.databases().close_all();
    replica.machine.abandon_image();
    const machine::Level committed_level = replica.machine.level();
    for (const raft::Entry& entry : replica.core.unapplied())
        if (!apply_entry(replica.machine, entry)) return std::nullopt;
    return FinalState{std::move(replica.machine), replica.core.membership(), committed_level, log_position()};
}
bool Node::is_damaged() const {
    return state_->health.is_damaged();
}
bool Node::has_lost_state() const {
    return state_->snapshots.has_lost_state();
}
void Node::fetched(Instant now, const raft::LogFetch& fetch, std::vector<raft::Entry> entries) {
    if (!fetch.follower) return state_->log_reader.fetched(now, fetch, entries);
    state_->replica.core.fetched(now, fetch, std::move(entries));
}
void Node::peer_lost(Instant now, NodeId peer) {
    state_->replica.core.peer_lost(now, peer);
    state_->membership.on_peer_lost(peer);
    state_->founding.on_peer_lost(peer);
    state_->health.on_peer_lost(peer);
}
void Node::published(Instant now, const wire::SnapshotManifest& manifest, raft::EntryId log_start) {
    state_->snapshots.published(now, manifest, log_start);
}
void Node::unpublished(std::uint64_t snapshot) {
    state_->snapshots.unpublished(snapshot);
}
void Node::loaded(Instant now, const wire::SnapshotManifest& manifest, Result<machine::Machine> machine) {
    if (state_->snapshots.install(now, manifest, std::move(machine))) state_->on_installed(now);
}
void Node::chunk_read(Instant now, const wire::SnapshotChunk& chunk) {
    state_->snapshots.chunk_read(now, chunk);
}
void Node::purged(Instant now, const PurgeReport& report) {
    state_->snapshots.log_dropped(now, report.log_start);
    state_->purge.finished(now, report);
}

// Only a turn that is not paused can tell that there is no long work, such as a snapshot that is due.
Instant Node::State::next_long_work() const {
    const bool is_due = memory.should_sweep() || long_work.is_paused();
    return std::max(is_due ? at_once : std::min(reads.deadline(), snapshots.deadline()),
                    long_work.next_part(writes.any_pending()));
}

Instant Node::deadline() const {
    const State& node = *state_;
    return std::min(
        {node.replica.core.deadline(), node.membership.members().deadline(), node.member_changes.deadline(),
         node.health.deadline(), node.bootstrap.deadline(), node.next_long_work(),
         node.may_submit_writes() ? node.writes.deadline(node.last_turn) : never, node.logins.deadline(),
         node.clean_stop.deadline(), node.next_expiry, node.memory.deadline(), node.disk_history.deadline(),
         node.alarms.is_trusted() ? node.purge.deadline() : never,
         node.withheld ? node.last_turn + disk_pause : never,
         node.last_turn + standstill_max(node.config) / 2});
}

bool Node::stood_still(Instant now) const {
    if (mutated(Mutant::stopped_process_goes_on)) return false;
    return now - state_->last_turn > standstill_max(state_->config);
}

}  // namespace kvbus::node
