#include "raft/core.h"

#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/election.h"
#include "raft/follower.h"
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
#include "raft/validate.h"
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

// Elections have rules of their own for terms (election.cc).
void receive(State& state, NodeId from, Term term, const VoteRequest& request) {
    handle_vote_request(state, from, term, request);
}
void receive(State& state, NodeId from, Term term, const VoteReply& reply) {
    handle_vote_reply(state, from, term, {reply});
}
void receive(State& state, NodeId from, Term term, const WitnessVote& vote) {
    handle_vote_reply(state, from, term, vote);
}

// "Reply false if term < currentTerm" (Figure 2). The newer term in the answer is all that the sender needs.
// It answers nothing else: the sender may lead that newer term by now, and must not take it for an
// acknowledgement there.
void answer_stale(State&, NodeId, const auto&) {
    sometimes(Sometimes::reply_of_older_term_ignored);
}
void answer_stale(State& state, NodeId from, const AppendReply& reply) {
    sometimes(Sometimes::append_reply_of_older_term_ignored);
    if (mutated(Mutant::stale_term_append_ack) && state.leadership) handle_append_reply(state, from, reply);
}
void answer_stale(State& state, NodeId from, const Append& append) {
    sometimes(Sometimes::append_of_older_term_refused);
    if (mutated(Mutant::append_from_lower_term)) return handle_append(state, from, append);
    state.send_to(from, AppendReply{});
}
void answer_stale(State& state, NodeId from, const Heartbeat&) {
    sometimes(Sometimes::heartbeat_of_older_term_refused);
    state.send_to(from, HeartbeatReply{});
}
void answer_stale(State& state, NodeId from, const InstallSnapshot&) {
    state.send_to(from, AppendReply{});
}
void answer_stale(State& state, NodeId from, const WitnessRequest& request) {
    if (mutated(Mutant::witness_takes_record_of_earlier_term) && state.record) state.record = request.record;
    state.send_to(from, HeartbeatReply{});
}

void handle(State& state, NodeId from, const Append& append) {
    handle_append(state, from, append);
}
void handle(State& state, NodeId from, const Heartbeat& heartbeat) {
    handle_heartbeat(state, from, heartbeat);
}
void handle(State& state, NodeId from, const InstallSnapshot& request) {
    handle_install_snapshot(state, from, request);
}
void handle(State& state, NodeId from, const AppendReply& reply) {
    if (state.leadership) handle_append_reply(state, from, reply);
}
void handle(State& state, NodeId from, const HeartbeatReply& reply) {
    if (state.leadership) return handle_heartbeat_reply(state, from, reply);
    hear_former_follower(state);
}
void handle(State& state, NodeId from, const ReadRequest& request) {
    suspend_pacing(state, from);
    handle_read_request(state, from, request);
}
void handle(State& state, NodeId from, const ReadReply& reply) {
    handle_read_reply(state, from, reply);
}
void handle(State& state, NodeId from, const TimeoutNow&) {
    handle_timeout_now(state, from);
}
void handle(State& state, NodeId from, const WitnessRequest& request) {
    handle_witness_request(state, from, request);
}
void handle(State& state, NodeId from, const WitnessReply& reply) {
    if (state.leadership) handle_witness_reply(state, from, reply);
}

// A blank witness is of no use for a quorum.
bool is_sign_of_life(const auto&) {
    return true;
}
bool is_sign_of_life(const WitnessReply& reply) {
    return reply.serial != 0;
}

void receive(State& state, NodeId from, Term term, const auto& body) {
    if (term < state.term) return answer_stale(state, from, body);
    // "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower"
    // (Figure 2).
    if (term > state.term) become_follower(state, term);
    if (Progress* progress = follower(state, from); progress && is_sign_of_life(body))
        progress->hear(state.now);
    handle(state, from, body);
}

// Whoever is no member of the last cluster that this node knows of may be one of the next, which it has not
// heard of yet, and lead that (4.1). Nobody waits for his answers.
bool may_come_from_a_stranger(const Message& message) {
    return std::holds_alternative<VoteRequest>(message.body) ||
           std::holds_alternative<Append>(message.body) || std::holds_alternative<Heartbeat>(message.body) ||
           std::holds_alternative<InstallSnapshot>(message.body) ||
           std::holds_alternative<TimeoutNow>(message.body) ||
           std::holds_alternative<WitnessRequest>(message.body);
}

bool fits_this_node(const State& state, const Message& message) {
    const bool is_record = std::holds_alternative<WitnessRequest>(message.body);
    if (!state.config.is_witness) return !is_record;
    return is_record || std::holds_alternative<VoteRequest>(message.body) ||
           std::holds_alternative<Heartbeat>(message.body);
}

bool is_expected(const State& state, NodeId from, const Message& message) {
    if (!from || from == state.config.self || !fits_this_node(state, message)) return false;
    return from == state.leader || is_member(state.membership(), from) || may_come_from_a_stranger(message);
}

// What a leader has to say, all inputs of the turn considered.
void lead(State& state) {
    direct_witnesses(state);
    go_on_with_change(state);
    if (state.leadership) go_on_with_handover(state);
    if (!state.leadership) return;
    start_read_round(state);
    send_news(state);
}

std::vector<Entry> take_committed(State& state) {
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
    State& state = *state_;
    state.advance(now);
    if (!is_expected(state, from, message) || !is_well_formed(message)) {
        ++state.ignored;
        return;
    }
    std::visit([&](const auto& body) { receive(state, from, message.term, body); }, message.body);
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

void Core::set_room(Room room) {
    state_->room = room;
}

void Core::brief_witnesses(WitnessBrief brief) {
    state_->brief = std::move(brief);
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

Ready Core::take() {
    State& state = *state_;
    if (state.leadership) lead(state);
    Ready ready;
    ready.send = std::exchange(state.send, {});
    ready.write = take_write(state);
    ready.apply = take_committed(state);
    ready.reads = std::exchange(state.grants, {});
    ready.fetch = std::exchange(state.fetches_to_send, {});
    ready.offer = take_offer(state);
    ready.role = take_role(state);
    ready.has_new_members = std::exchange(state.has_new_members, false);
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
             .has_latest_record = counts_while_blank || (is_witness && witness->is_acknowledged)});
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

const Core::State& Core::state() const {
    return *state_;
}

}  // namespace kvbus::raft
