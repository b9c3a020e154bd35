#include "raft/failure_detector.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/mutant.h"
#include "raft/leadership.h"

namespace kvbus::raft {
namespace {

constexpr int heartbeats_of_silence = 4;
// The slowest link that is not mistaken for a failure carries 8 Mbit/s to all followers together.
constexpr Duration link_time_per_byte = std::chrono::microseconds{1};

Duration time_since(const State& state, Instant then) {
    return state.now - std::max(then, state.silence.resumed);
}

Duration idle_silence_max(const State& state) {
    return heartbeats_of_silence * state.config.heartbeat_interval + state.election.round_trip;
}

std::uint64_t bytes_on_link(const Progress& follower) {
    return follower.unacknowledged_bytes() + follower.activity.other_bytes;
}

// A follower may get less than its share of the leader's link, so the bytes for the others count too.
Duration time_on_link(const State& state, const Progress& follower) {
    if (mutated(Mutant::busy_link_counts_as_silence)) return {};
    const std::size_t receivers = state.leadership->followers.size() - state.leadership->witnesses.size();
    std::uint64_t shared_bytes = 0;
    for (const Progress& each : state.leadership->followers)
        if (each.health() != Health::failed) shared_bytes += bytes_on_link(each);
    return static_cast<Duration::rep>(std::max(receivers * bytes_on_link(follower), shared_bytes)) *
           link_time_per_byte;
}

// A member that needs longer than this for one round delays clients as much as an election.
Duration round_max(const State& state) {
    return state.config.election_timeout_min + state.election.round_trip;
}

// An entry may wait for several syncs: the one in progress, those that publish a snapshot, and its own.
Duration stall_max(const State& state) {
    if (mutated(Mutant::slow_disk_counts_as_failed)) return idle_silence_max(state);
    return state.config.election_timeout_max + state.election.round_trip;
}

bool had_stalled(const State& state, const StallTimer& timer, Instant then) {
    return timer.since() != never &&
           then - std::max(timer.since(), state.silence.resumed) >= stall_max(state);
}

// Heartbeats wait behind entries on the link, but not behind those on their way to the follower's disk. The
// measured round trip is no excuse, because it grows with that queue. A dead link delivers no entries either.
bool is_link_full(const State& state, const Progress& follower) {
    const Activity& activity = follower.activity;
    return follower.acknowledged_round < activity.timed_round &&
           activity.advanced >=
               activity.timed_since + heartbeats_of_silence * state.config.heartbeat_interval;
}

// A member that returns or joins begins with any lag, which says nothing about its speed. After a stall,
// however, its own disk has caused the lag, and what it misses in a round can take it many seconds.
bool is_held_back_by_window(const State& state, const Progress& follower, std::uint64_t acknowledged_bytes) {
    const bool has_kept_up = follower.health() == Health::current || follower.health() == Health::lagging;
    if (!has_kept_up && !follower.activity.has_failed_by_stall) return false;
    // Large entries leave a part of the window unused.
    return follower.next() <= state.commit &&
           follower.bytes_in_flight() + acknowledged_bytes >= state.config.follower_window_bytes / 2;
}

void time_heartbeats(const State& state, Progress& follower) {
    Activity& activity = follower.activity;
    if (is_link_full(state, follower)) activity.saturated = state.now;
    if (follower.acknowledged_round < activity.timed_round) return;
    activity.timed_round = follower.sent_round;
    activity.timed_since = state.now;
}

}  // namespace

// Only a reply to a heartbeat proves a stall, since the entries that were sent before it have arrived. It
// says nothing of the time after that heartbeat, which it may have spent behind other frames.
void note_heartbeat_reply(State& state, Progress& follower, const HeartbeatReply& reply) {
    Activity& activity = follower.activity;
    activity.answered = state.now;
    if (reply.round >= activity.other_bytes_round) activity.other_bytes = 0;
    const bool has_left_link = reply.last > follower.match() && follower.reported_last() <= follower.match();
    if (has_left_link) activity.stall.advanced();  // From now on, the entry waits for the disk.
    if (reply.round >= activity.timed_round && had_stalled(state, activity.stall, activity.timed_since))
        activity.is_stalled = activity.has_failed_by_stall = true;
}

void note_advance(State& state, Progress& follower, std::uint64_t bytes) {
    Activity& activity = follower.activity;
    activity.answered = activity.advanced = state.now;
    activity.delivered_bytes += bytes;
    activity.stall.advanced();
    activity.is_stalled = false;
    // Only an advance shows it, because the window of a member that has just failed fills up too.
    if (is_held_back_by_window(state, follower, bytes)) activity.saturated = state.now;
}

void note_late_vote(State& state, NodeId voter) {
    Progress* progress = follower(state, voter);
    if (progress == nullptr || progress->health() != Health::unknown) return;
    progress->activity.stall.advanced();
    progress->activity.tracker = {};
}

void note_other_traffic(State& state, Progress& follower, std::uint64_t bytes) {
    constexpr std::uint64_t bytes_max = std::uint64_t{1} << 32;  // The figure may come from the follower.
    Activity& activity = follower.activity;
    activity.other_bytes = std::min(activity.other_bytes + std::min(bytes, bytes_max), bytes_max);
    activity.other_bytes_round = state.leadership->round + 1;
}

// Replies may wait behind any number of such frames. A follower that hears no leader soon stops sending them.
void note_announced_frame(State& state, Progress& follower, Instant now, std::uint64_t bytes) {
    follower.activity.answered = now;
    note_other_traffic(state, follower, bytes);
}

void note_absent_voters(State& state, NodeId lost_leader) {
    if (state.leadership->witnesses.empty()) return;
    for (Progress& follower : state.leadership->followers) {
        if (!may_lead(state.membership(), follower.id()) ||
            std::ranges::count(state.election.absent_voters, follower.id()) == 0)
            continue;
        follower.hear(state.election.campaign_began);
        follower.activity.answered = state.election.campaign_began;
        if (follower.id() == lost_leader) follower.lost();
    }
}

void update_health(State& state) {
    LeaderState& leadership = *state.leadership;
    const Index last = state.log.last().index;
    if (std::exchange(leadership.own_durable, state.log.durable()) < state.log.durable())
        leadership.own_stall.advanced();
    leadership.own_stall.update(state.now, state.log.durable() < last);
    // A new leader may not know yet how much of its log is committed.
    const Index committed = std::max(state.commit, leadership.elected_with.index);
    for (Progress& follower : leadership.followers) {
        const bool is_unheard = is_silent(state, follower);
        Activity& activity = follower.activity;
        if (!leadership.witnesses.empty() && is_witness(state.membership(), follower.id())) {
            activity.tracker.update({.now = state.now, .has_failed = is_unheard}, round_max(state));
            continue;
        }
        if (is_unheard) activity.has_failed_by_stall = false;
        // A silent member gets the whole time for its next sync once it answers again.
        activity.stall.update(state.now, follower.match() < last && !is_unheard);
        time_heartbeats(state, follower);
        // The first entry of a term waits for several syncs too: those of the term and of the vote.
        const bool is_first_round = follower.health() == Health::unknown;
        activity.tracker.update({.now = state.now,
                                 .match = follower.match(),
                                 .committed = committed,
                                 .has_failed = is_unheard || activity.is_stalled,
                                 .needs_snapshot = follower.mode() == Mode::snapshot},
                                is_first_round ? stall_max(state) : round_max(state));
    }
}

// Beyond the long election timeout, the follower itself takes the link for dead.
bool is_silent(const State& state, const Progress& follower) {
    if (follower.is_lost()) return true;
    const Duration excess = time_since(state, follower.activity.answered) - idle_silence_max(state);
    return excess >= Duration{} &&
           excess >= std::min(time_on_link(state, follower), state.config.election_timeout_max);
}

// Until the next evidence arrives, fast writers could get far ahead. So a full window counts for longer.
bool is_saturated(const State& state, const Progress& follower) {
    if (follower.match() >= state.commit || follower.health() == Health::failed) return false;
    if (mutated(Mutant::saturated_member_sets_no_pace)) return false;
    if (is_link_full(state, follower)) return true;
    return follower.next() <= state.commit &&
           state.now < follower.activity.saturated + state.config.election_timeout_max;
}

bool answers_promptly(const State& state, const Progress& follower) {
    const Duration usual =
        idle_silence_max(state) - heartbeats_of_silence / 2 * state.config.heartbeat_interval;
    return state.now - follower.heard() < usual;
}

Duration silence_of(const State& state, const Progress& follower) {
    return time_since(state, follower.activity.answered);
}

bool is_own_disk_stalled(const State& state) {
    return had_stalled(state, state.leadership->own_stall, state.now);
}

}  // namespace kvbus::raft
