// Detects a failed leader by its silence. Only liveness depends on it.
//
// A *stall* is a pause of Config::stall_min or more. A node that was stalled itself could receive nothing, so
// that time does not count as silence.
//
// A leader is *steady* when a follower has seen no stall between its messages for ten long election timeouts.
// The silence of a steady leader most likely means failure, so PreVotes begin early, after
// Config::leader_timeout. They succeed only if a majority judges alike. A cluster under strain, or with a
// majority of an older release, therefore waits for the election timeout.
#pragma once

#include "raft/state.h"

namespace kvbus::raft {

// Call it before State::now moves on to `time`.
void excuse_own_stall(State& state, Instant time);

// Call it for each message of the leader, before Election::leader_heard moves on.
void end_silence(State& state);

// Call it when a node that has stepped down gets a reply to one of its heartbeats. Its followers were
// stalled and still take it for their leader, so it campaigns at once.
void hear_former_follower(State& state);

// Whether this node supports another node's early campaign.
[[nodiscard]] bool suspects_leader(const State& state);

// Whether this node is to begin an early PreVote now. Schedules the next one.
[[nodiscard]] bool take_early_pre_vote(State& state);

// Leaves another node's campaign the time to finish.
void postpone_early_pre_vote(State& state);

// Returns when a follower or candidate needs its next tick.
[[nodiscard]] Instant silence_deadline(const State& state);

}  // namespace kvbus::raft
