// Decides when a leader sends updates to a follower: entries, ReadIndex rounds and the commit index. Pacing
// only delays messages, as a network may, so safety never depends on it.
//
// A message costs its receiver the same wake-ups and sync for one entry as for ten. Without pacing, the load
// of one pipelining client took 20 % more CPU. Updates that a client likely waits for are sent at once:
// - entries, to the followers that formed the last commit quorum;
// - a ReadIndex round, to the followers that formed the last read quorum;
// - everything, to a follower that catches up or just forwarded a request, and during a leadership transfer.
//
// After a burst of messages, other updates wait for Config::pacing_interval, and then leave along with a
// message to another follower, or alone after two intervals. A quiet cluster therefore sends everything at
// once, and a paced follower replaces a failed member of the quorum within two intervals.
#pragma once

#include "raft/state.h"

namespace kvbus::raft {

constexpr int pacing_burst = 16;  // Number of messages that pass without delay.

void send_news(State& state);  // Only a leader may call these two.
[[nodiscard]] Instant pacing_deadline(const State& state);

// Suspends pacing for one heartbeat interval. Has no effect unless this node leads.
void suspend_pacing(State& state, NodeId follower);

}  // namespace kvbus::raft
