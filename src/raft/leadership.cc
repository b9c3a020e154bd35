#include "raft/leadership.h"

#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/election.h"
#include "raft/failure_detector.h"
#include "raft/quorum.h"
#include "raft/snapshot.h"
#include "raft/stand_in.h"
#include "raft/witness.h"

namespace kvbus::raft {
namespace {

// Only the reply to a heartbeat reports a follower's free disk space. So Appends stop postponing heartbeats
// once that report is old, or once the log has grown enough to outdate it.
constexpr int heartbeats_replaced_max = 4;
constexpr std::uint64_t bytes_between_heartbeats_max = 256 << 10;

// Heartbeats also detect lost messages and stalled disks, and repeat what was lost.
bool needs_regular_heartbeats(const Progress& follower) {
    if (follower.mode() != Mode::replicate || !follower.is_idle()) return true;
    if (follower.acknowledged_round < follower.sent_round) return true;
    return follower.room() != Room::enough || follower.recent_appends.bytes > bytes_between_heartbeats_max;
}

Instant last_heard(const State& state, NodeId voter) {
    if (voter == state.config.self) return state.now;
    return std::ranges::find(state.leadership->followers, voter, &Progress::id)->heard();
}

Instant quorum_deadline(const State& state) {
    return std::max(quorum_heard(state), state.leadership->excused) + state.config.election_timeout_min;
}

}  // namespace

// Nobody can replace the holders of a witness, so they need not hear it.
Instant quorum_heard(const State& state) {
    return reached_with_witnesses(state, [&](NodeId voter) { return last_heard(state, voter); });
}

void become_leader(State& state) {
    state.kind = RoleKind::leader;
    state.leader = state.config.self;
    const NodeId lost_leader = std::exchange(state.election.lost_leader, NodeId{});
    state.election.needed_holders.clear();
    state.election.hurry_until = Instant{};

    LeaderState& leadership = state.leadership.emplace();
    leadership.heartbeat_due = state.now + state.config.heartbeat_interval;
    leadership.elected_with = state.log.last();
    track_members(state);
    note_absent_voters(state, lost_leader);
    // "it can have each leader commit a blank no-op entry into the log at the start of its term" (8).
    // Replication sends it in the next take(), and with it the news of this election.
    if (mutated(Mutant::no_no_op_on_election)) return;
    state.log.append({{state.term, state.log.last().index + 1}, EntryType::no_op, {}});
}

void track_members(State& state) {
    std::vector<Progress>& followers = state.leadership->followers;
    std::vector<Progress> tracked;
    for (const NodeId member : members_of(state.membership())) {
        if (member == state.config.self) continue;
        const auto known = std::ranges::find(followers, member, &Progress::id);
        // "initialized to leader last log index + 1" (Figure 2).
        tracked.push_back(known != followers.end() ? std::move(*known)
                                                   : Progress{member, state.log.last().index + 1, state.now});
    }
    followers = std::move(tracked);
    track_witnesses(state);
}

void lead_by_clock(State& state) {
    if (state.leadership->followers.empty()) return;
    if (state.now >= quorum_deadline(state)) {
        sometimes(Sometimes::leader_steps_down_without_quorum);
        return become_follower(state, state.term);
    }
    LeaderState& leadership = *state.leadership;
    if (state.now < leadership.heartbeat_due) return;
    leadership.heartbeat_due = state.now + state.config.heartbeat_interval;
    leadership.heartbeat_due_max =
        leadership.heartbeat_due + heartbeats_replaced_max * state.config.heartbeat_interval;
    ++leadership.round;
    if (leadership.handover) leadership.handover->is_sent = false;  // what was said may be lost
    for (Progress& progress : leadership.followers) {
        progress.heartbeat_sent(leadership.round);
        progress.recent_appends = {};
        send_heartbeat(state, progress);
        if (progress.mode() == Mode::snapshot) offer_snapshot(state, progress);
    }
    repeat_records(state);
}

// All followers share one timer. A witness gets no Appends, so its cluster keeps the regular heartbeats.
void postpone_heartbeat(State& state) {
    LeaderState& leadership = *state.leadership;
    Instant due = leadership.heartbeat_due_max;
    for (const Progress& follower : leadership.followers) {
        if (needs_regular_heartbeats(follower)) return;
        due = std::min(due, follower.recent_appends.last_sent + state.config.heartbeat_interval);
    }
    if (due <= leadership.heartbeat_due) return;
    sometimes(Sometimes::append_postpones_heartbeat);
    leadership.heartbeat_due = due;
}

void restart_quorum_check(State& state, Instant from) {
    if (quorum_heard(state) >= state.leadership->excused) state.leadership->excused = from;
}

Instant leader_deadline(const State& state) {
    if (state.leadership->followers.empty()) return never;
    return std::min(state.leadership->heartbeat_due, quorum_deadline(state));
}

Progress* follower(State& state, NodeId id) {
    if (!state.leadership) return nullptr;
    const auto found = std::ranges::find(state.leadership->followers, id, &Progress::id);
    return found == state.leadership->followers.end() ? nullptr : &*found;
}

void follower_lost(State& state, NodeId id) {
    Progress* progress = follower(state, id);
    if (progress == nullptr) return;
    sometimes(Sometimes::follower_reported_lost);
    progress->lost();
}

void send_heartbeat(State& state, Progress& follower) {
    const Index commit = std::min(state.commit, follower.match());
    follower.sent_commit = std::max(follower.sent_commit, commit);
    follower.sent_round = state.leadership->round;
    state.send_to(follower.id(),
                  Heartbeat{commit, state.leadership->round, stands_in_for(state, follower.id())});
}

}  // namespace kvbus::raft
