#include "raft/pacing.h"

#include <algorithm>

#include "raft/leadership.h"
#include "raft/replication.h"

namespace kvbus::raft {
namespace {

bool lacks_entries(const State& state, const Progress& follower) {
    return follower.next() <= state.log.last().index;
}

bool lacks_round(const State& state, const Progress& follower) {
    const std::optional<ReadRound>& reads = state.leadership->read_round;
    return reads && reads->round > follower.sent_round;
}

bool lacks_commit(const State& state, const Progress& follower) {
    return std::min(state.commit, follower.match()) > follower.sent_commit;
}

// Waiting gains nothing once an Append is full.
bool catches_up(const State& state, const Progress& follower) {
    const Index sent = follower.next() - 1;
    return follower.mode() != Mode::replicate || sent < state.log.base().index ||
           state.log.bytes_after(sent) >= state.config.append_bytes_max;
}

bool is_urgent(const State& state, const Progress& follower) {
    const Pace& pace = follower.pace;
    return (pace.in_commit_quorum && lacks_entries(state, follower)) ||
           (pace.in_read_quorum && lacks_round(state, follower)) || state.now < pace.suspended_until ||
           state.leadership->handover || catches_up(state, follower);
}

bool has_updates(const State& state, const Progress& follower) {
    return lacks_entries(state, follower) || lacks_round(state, follower) || lacks_commit(state, follower);
}

Instant due_alone(const State& state, const Progress& follower) {
    return follower.pace.next_send + state.config.pacing_interval;
}

// Returns whether anything was sent.
bool send_now(State& state, Progress& follower) {
    const std::size_t sent_before = state.send.size();
    send_appends(state, follower);
    // The follower's clients wait for the quorum, and need not wait for the follower's own disk as well.
    if (state.now < follower.pace.suspended_until) send_commit_beyond_match(state, follower);
    if (lacks_round(state, follower) || lacks_commit(state, follower)) send_heartbeat(state, follower);
    Pace& pace = follower.pace;
    pace.has_waiting_news = false;
    if (state.send.size() == sent_before) return false;
    // A token bucket: next_send lies one interval further back for each available token.
    const Duration interval = state.config.pacing_interval;
    pace.next_send = std::clamp(pace.next_send, state.now - pacing_burst * interval, state.now) + interval;
    return true;
}

}  // namespace

void send_news(State& state) {
    bool has_sent = false;
    for (Progress& follower : state.leadership->followers) {
        if (!state.leadership->witnesses.empty() && is_witness(state.membership(), follower.id())) {
            follower.pace.has_waiting_news = false;  // A witness gets only the regular heartbeats.
            continue;
        }
        follower.pace.has_waiting_news = has_updates(state, follower);
        if (is_urgent(state, follower) || state.now >= due_alone(state, follower))
            has_sent |= send_now(state, follower);
    }
    if (!has_sent) return;
    for (Progress& follower : state.leadership->followers)
        if (follower.pace.has_waiting_news && state.now >= follower.pace.next_send) send_now(state, follower);
}

Instant pacing_deadline(const State& state) {
    Instant first = never;
    for (const Progress& follower : state.leadership->followers)
        if (follower.pace.has_waiting_news) first = std::min(first, due_alone(state, follower));
    return first;
}

void suspend_pacing(State& state, NodeId id) {
    if (Progress* progress = follower(state, id))
        progress->pace.suspended_until = state.now + state.config.heartbeat_interval;
}

}  // namespace kvbus::raft
