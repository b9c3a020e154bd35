#include "raft/core.h"

#include <utility>

#include "base/check.h"
#include "base/sometimes.h"
#include "raft/dispatch.h"
#include "raft/election.h"
#include "raft/failure_detector.h"
#include "raft/handover.h"
#include "raft/leadership.h"
#include "raft/pacing.h"
#include "raft/persistence.h"
#include "raft/read_index.h"
#include "raft/reconfiguration.h"
#include "raft/replication.h"
#include "raft/silence.h"
#include "raft/snapshot.h"
#include "raft/stand_in.h"
#include "raft/state.h"
#include "raft/witness.h"

namespace kvbus::raft {
namespace {

void check(const Config& config, const Boot& boot) {
    KV_CHECK(config.self && is_possible(boot.membership));
    KV_CHECK(config.election_timeout_min <= config.election_timeout_max);
    KV_CHECK(config.heartbeat_interval < config.election_timeout_min);
    KV_CHECK(boot.base.index <= boot.hard_state.commit);
    KV_CHECK(config.is_witness ? !boot.base.index && boot.entries.empty() : !boot.hard_state.record,
             "a node has either a log or the record of a witness");
    const Index covered = boot.snapshot ? boot.snapshot->last.index : Index{};
    KV_CHECK(boot.log_start.index <= covered && covered <= boot.base.index,
             "a snapshot covers what is gone from the log, and was applied");
}

// The nodes of a cluster may share a seed, and must still not draw the same timeouts.
Random random_of(const Config& config) {
    return Random{config.seed ^ (config.self.value * 0x9e3779b97f4a7c15)};
}

// Never the ids of the process before: an answer to one of its reads may still be under way.
ReadId first_read_of(const Config& config, Instant now) {
    Random random{random_of(config).next() ^ static_cast<std::uint64_t>(now.time_since_epoch().count())};
    return ReadId{random.next() >> 1};
}

// What a leader has to say, all inputs of the turn considered.
void lead(State& state) {
    update_health(state);
    direct_witnesses(state);
    go_on_with_change(state);
    if (state.leadership) go_on_with_handover(state);
    if (!state.leadership) return;
    start_read_round(state);
    send_news(state);
}

std::vector<Entry> take_committed(State& state) {
    if (state.applied == state.commit) return {};
    std::vector<Entry> entries = state.log.range(state.applied + 1, state.commit);
    state.applied = state.commit;
    state.memberships.applied_through(state.applied);
    return entries;
}

std::optional<Role> take_role(State& state) {
    if (state.role() == state.reported_role) return std::nullopt;
    return state.reported_role = state.role();
}

}  // namespace

Core::State::State(const Config& config, Boot boot, Instant now)
    : config(config),
      memberships(std::move(boot.membership), boot.base.index),
      random(random_of(config)),
      now(now),
      term(boot.hard_state.term),
      vote(boot.hard_state.vote),
      log(boot.base, std::move(boot.entries)),
      log_start(boot.log_start),
      commit(boot.hard_state.commit),
      applied(boot.base.index),
      last_read(first_read_of(config, now)),
      snapshot(std::move(boot.snapshot)),
      record(boot.hard_state.record) {
    KV_CHECK(commit <= log.last().index && log.last().term <= term);
    if (commit < log.last().index) sometimes(Sometimes::started_with_uncommitted_entries);
    for (Index index = log.base().index + 1; index <= log.last().index; index = index + 1)
        memberships.appended(log.at(index));
    if (config.is_witness) incarnation = random.next() | 1;
    if (record) adopt_members_of_record(*this);
    persistence.submitted = boot.hard_state;
    reported_role = role();
}

void Core::State::advance(Instant time) {
    excuse_own_stall(*this, time);
    now = std::max(now, time);
}

Core::Core(const Config& config, Boot boot, Instant now) {
    check(config, boot);
    state_ = std::make_unique<State>(config, std::move(boot), now);
    wait_for_first_leader(*state_);
}

Core::Core(Core&&) noexcept = default;
Core& Core::operator=(Core&&) noexcept = default;
Core::~Core() = default;

void Core::step(Instant now, NodeId from, const Message& message) {
    state_->advance(now);
    dispatch_message(*state_, from, message);
}

void Core::tick(Instant now) {
    State& state = *state_;
    state.advance(now);
    if (state.leadership) {
        lead_by_clock(state);
    } else {
        campaign_if_due(state);
    }
}

Instant Core::deadline() const {
    if (state_->leadership) return std::min(leader_deadline(*state_), pacing_deadline(*state_));
    return std::min(state_->election.deadline, silence_deadline(*state_));
}

Result<EntryId> Core::propose(Instant now, std::span<const Blob> batches) {
    state_->advance(now);
    return append_batches(*state_, batches);
}

Result<EntryId> Core::reconfigure(Instant now, Membership target) {
    state_->advance(now);
    return begin_change(*state_, std::move(target));
}

Result<void> Core::may_reconfigure() const {
    return may_change(*state_);
}

Result<void> Core::hand_over(Instant now, NodeId to) {
    state_->advance(now);
    return begin_handover(*state_, to);
}

Result<ReadId> Core::read(Instant now) {
    state_->advance(now);
    return start_read(*state_);
}

void Core::persisted(Instant now, WriteId through) {
    state_->advance(now);
    finish_writes(*state_, through);
    count_own_vote(*state_);
    if (state_->leadership) advance_commit(*state_);
}

void Core::fetched(Instant now, const LogFetch& fetch, std::vector<Entry> entries) {
    state_->advance(now);
    handle_fetched(*state_, fetch, std::move(entries));
}

void Core::compacted(Instant now, const SnapshotMeta& snapshot, EntryId log_start) {
    state_->advance(now);
    compact(*state_, snapshot, log_start);
}

bool Core::install(Instant now, const SnapshotMeta& snapshot) {
    state_->advance(now);
    return install_snapshot(*state_, snapshot);
}

void Core::abstain(Instant now, bool abstains) {
    State& state = *state_;
    state.advance(now);
    state.election.abstains = abstains;
    if (abstains && state.kind != RoleKind::follower) become_follower(state, state.term);
}

void Core::begin_to_stop() {
    state_->election.is_stopping = true;
}

void Core::release_witnesses() {
    if (state_->leadership) state_->leadership->stand_in.has_ended = true;
}

void Core::link_is_busy(NodeId id, std::uint64_t bytes) {
    if (Progress* progress = follower(*state_, id)) note_other_traffic(*state_, *progress, bytes);
}

void Core::frame_announced(Instant now, NodeId id, std::uint64_t bytes) {
    if (Progress* progress = follower(*state_, id)) note_announced_frame(*state_, *progress, now, bytes);
}

void Core::snapshot_part_sent(Instant now, NodeId id, std::uint64_t bytes) {
    state_->advance(now);
    if (Progress* progress = follower(*state_, id)) note_advance(*state_, *progress, bytes);
}

std::optional<Index> Core::log_needed_after(Index absent_min) const {
    return state_->leadership ? raft::log_needed_after(*state_, absent_min) : std::nullopt;
}

bool Core::has_follower_behind() const {
    return state_->leadership &&
           std::ranges::any_of(state_->leadership->followers, [&](const Progress& each) {
               const Health health = each.health();
               return health == Health::returning || health == Health::catching_up ||
                      health == Health::lagging || is_saturated(*state_, each);
           });
}

void Core::set_room(Room room) {
    state_->room = room;
}

void Core::set_witness_config(WitnessConfig witness_config) {
    state_->witness_config = std::move(witness_config);
}

const std::optional<WitnessRecord>& Core::witness_record() const {
    return state_->record;
}

std::vector<NodeId> Core::holders() const {
    if (state_->leadership) return holders_in_effect(*state_);
    return state_->record ? state_->record->holders : std::vector<NodeId>{};
}

const std::vector<NodeId>& Core::needed_holders() const {
    return state_->election.needed_holders;
}

bool Core::is_stood_in_for() const {
    const State& state = *state_;
    const Membership& membership = state.membership();
    if (membership.witnesses.empty() || !may_lead(membership, state.config.self)) return false;
    if (state.leadership) return stands_in_for(state, state.config.self);
    return state.leader && state.counted_in != state.term;
}

bool Core::stands_in_without_use() const {
    return state_->leadership && raft::stands_in_without_use(*state_);
}

RecordState Core::record_state() const {
    return state_->leadership ? raft::record_state(*state_) : RecordState::stored;
}

void Core::store_commit() {
    state_->persistence.is_commit_wanted = true;
}

void Core::set_log_window(std::uint64_t bytes) {
    state_->log_window_bytes = bytes;
}

std::uint64_t Core::log_bytes() const {
    return state_->log.bytes_after(state_->log.base().index);
}

bool Core::most_have_room() const {
    return state_->leadership && raft::most_have_room(*state_);
}

void Core::peer_lost(Instant now, NodeId peer) {
    State& state = *state_;
    state.advance(now);
    if (peer == state.config.self) return;
    if (peer && peer == state.leader) return leader_lost(state);
    follower_lost(state, peer);
}

void Core::set_round_trip(Duration round_trip) {
    state_->election.round_trip = round_trip;
}

void Core::suspend_pacing(Instant now, NodeId follower) {
    state_->advance(now);
    raft::suspend_pacing(*state_, follower);
}

Ready Core::take(std::vector<Envelope> spare) {
    KV_CHECK(spare.empty());
    State& state = *state_;
    if (state.leadership) lead(state);
    Ready ready{.send = std::exchange(state.send, std::move(spare)),
                .write = take_write(state),
                .apply = take_committed(state),
                .reads = std::exchange(state.grants, {}),
                .fetch = std::exchange(state.fetches_to_send, {}),
                .offer = take_offer(state),
                .role = take_role(state),
                .has_new_members = std::exchange(state.has_new_members, false)};
    state.log.shrink(state.applied, state.log_window_bytes);
    return ready;
}

Status Core::status() const {
    const State& state = *state_;
    Status status{.role = state.role(),
                  .commit = state.commit,
                  .last = state.log.last().index,
                  .durable = state.log.durable(),
                  .ignored = state.ignored,
                  .followers = {},
                  .snapshot = state.snapshot ? state.snapshot->last.index : Index{},
                  .log_start = state.log_start.index};
    if (!state.leadership) return status;
    for (const Progress& progress : state.leadership->followers) {
        const auto witness =
            std::ranges::find(state.leadership->witnesses, progress.id(), &WitnessProgress::id);
        const bool is_witness = witness != state.leadership->witnesses.end();
        // The only holder goes on counting a blank witness, and restores it once the dead members are
        // removed.
        const bool counts_while_blank =
            is_witness && witness->blank_incarnation != witness->latest.incarnation &&
            std::ranges::equal(counted_holders(state, progress.id()), std::span(&state.config.self, 1));
        const bool heard_lately =
            counts_while_blank ||
            (!progress.is_lost() && state.now - progress.heard() < state.config.election_timeout_min);
        status.followers.push_back(
            {.id = progress.id(),
             .match = progress.match(),
             .next = progress.next(),
             .heard_lately = heard_lately,
             .needs_snapshot = progress.mode() == Mode::snapshot,
             .room = progress.room(),
             .has_latest_record = counts_while_blank || (is_witness && witness->is_acknowledged),
             .health = progress.health(),
             .delivered_bytes = progress.activity.delivered_bytes,
             .is_saturated = is_saturated(state, progress),
             .is_silent = is_silent(state, progress)});
    }
    return status;
}

Index Core::durable() const {
    return state_->log.durable();
}

Index Core::commit() const {
    return state_->commit;
}

Index Core::last() const {
    return state_->log.last().index;
}

std::vector<Entry> Core::unapplied() const {
    if (state_->applied == last()) return {};
    return state_->log.range(state_->applied + 1, last());
}

std::vector<Entry> Core::entries_in_memory(Index first, std::uint64_t bytes_max) const {
    if (first <= state_->log.base().index || first > last()) return {};
    return state_->log.slice(first, bytes_max, SIZE_MAX);
}

std::optional<Term> Core::term_of(Index index) const {
    return state_->log.term_of(index);
}

Instant Core::quorum_heard() const {
    return state_->leadership ? raft::quorum_heard(*state_) : Instant{};
}

bool Core::has_in_memory(EntryId entry) const {
    return state_->log.term_of(entry.index) == entry.term;
}

Role Core::role() const {
    return state_->role();
}

std::optional<std::uint64_t> Core::bytes_after(Index index) const {
    const Log& log = state_->log;
    if (index < log.base().index) return std::nullopt;
    return log.bytes_after(index);
}

const Membership& Core::membership() const {
    return state_->membership();
}

const Membership& Core::applied_membership() const {
    return state_->memberships.applied();
}

const Membership& Core::committed_membership() const {
    return state_->memberships.as_of(state_->commit);
}

const Core::State& Core::state() const {
    return *state_;
}

}  // namespace kvbus::raft
