#include "raft/snapshot.h"

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/reconfiguration.h"

namespace kvbus::raft {
namespace {

// A follower may answer for ever without finishing, as for lack of space, and must not pin the log.
void note_newer_offer(Activity& activity, Index offered) {
    constexpr int newer_offers_max = 8;
    if (++activity.newer_offers < newer_offers_max) return;
    activity.first_offered = offered;
    activity.newer_offers = 0;
}

}  // namespace

void wait_for_snapshot(State& state, Progress& follower) {
    sometimes(Sometimes::snapshot_offered);
    follower.wait_for_snapshot();
    offer_snapshot(state, follower);
    follower.activity.first_offered = state.snapshot->last.index;
    follower.activity.newer_offers = 0;
}

// Also what it installed itself is held by this node, and whoever took it may be gone for good.
void offer_snapshot(State& state, const Progress& follower) {
    KV_CHECK(state.snapshot, "a log was cut that no snapshot covers");
    SnapshotMeta snapshot = *state.snapshot;
    snapshot.holder = state.config.self;
    state.send_to(follower.id(), InstallSnapshot{std::move(snapshot)});
}

// A reader may pause, as for a snapshot of its own. A follower that loads a snapshot does not advance at all,
// and needs what follows that snapshot. That may be any of those offered: a slow follower that needed the
// newest one after each installation would never finish.
std::optional<Index> log_needed_after(const State& state, Index absent_min) {
    constexpr int timeouts_of_pause = 5;
    const Instant lately = state.now - timeouts_of_pause * state.config.election_timeout_max;
    std::optional<Index> lowest;
    for (const Progress& follower : state.leadership->followers) {
        const bool gets_snapshot = follower.mode() == Mode::snapshot;
        // A member that has just started or returned has not had the time to advance yet.
        const Instant waits_since = follower.activity.stall.since();
        const Instant advanced = waits_since != never ? waits_since : follower.activity.advanced;
        const Instant active = gets_snapshot ? follower.activity.answered : advanced;
        Index position = follower.mode() == Mode::probe ? follower.next() - 1 : follower.match();
        if (gets_snapshot) position = std::max(follower.activity.first_offered, state.log_start.index);
        const bool is_absent = follower.is_lost() || active < lately;
        if (is_absent && (gets_snapshot || position < absent_min)) continue;
        if (is_witness(state.membership(), follower.id())) continue;
        if (position >= state.log_start.index) lowest = std::min(lowest.value_or(position), position);
    }
    return lowest;
}

void compact(State& state, const SnapshotMeta& snapshot, EntryId log_start) {
    if (state.snapshot && snapshot.last.index < state.snapshot->last.index) return;  // installed meanwhile
    KV_CHECK(log_start.index <= snapshot.last.index && snapshot.last.index <= state.applied,
             "a snapshot covers what is gone from the log, and nothing that was not applied");
    const bool is_newer = !state.snapshot || snapshot.last.index > state.snapshot->last.index;
    state.snapshot = snapshot;
    if (log_start.index > state.log_start.index) state.log_start = log_start;
    if (!state.leadership) return;
    for (Progress& follower : state.leadership->followers) {
        if (follower.mode() != Mode::snapshot) continue;
        sometimes(Sometimes::newer_snapshot_offered);  // with the next heartbeat
        if (is_newer) note_newer_offer(follower.activity, snapshot.last.index);
    }
}

// "If existing log entry has same index and term as snapshot's last included entry, retain log entries
// following it and reply. Discard the entire log. Reset state machine using snapshot contents" (Figure 13).
bool install_snapshot(State& state, const SnapshotMeta& snapshot) {
    bool goes_on = snapshot.last.index > state.commit;
    if (mutated(Mutant::install_goes_back)) goes_on = true;
    if (state.leadership || !goes_on) {
        sometimes(Sometimes::install_superseded);
        return false;
    }
    sometimes(Sometimes::snapshot_installed);
    const bool keeps_log = state.log.install(snapshot.last, state.commit);
    state.commit = state.applied = snapshot.last.index;
    members_installed(state, snapshot);
    state.snapshot = snapshot;
    state.log_start = snapshot.last;
    state.install = Write::Install{snapshot, keeps_log};
    if (!state.leader) return true;
    const AppendReply reply{true, snapshot.last.index, {}};
    if (mutated(Mutant::snapshot_acknowledged_before_install_is_durable)) {
        state.send_to(state.leader, reply);
        return true;
    }
    state.promise_to(state.leader, reply);
    return true;
}

std::optional<SnapshotMeta> take_offer(State& state) {
    std::optional<SnapshotMeta> offer = std::exchange(state.offer, std::nullopt);
    if (offer && offer->last.index <= state.commit) offer.reset();
    return offer;
}

}  // namespace kvbus::raft
