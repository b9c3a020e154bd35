// Decides when a leader sends its news to a follower: entries, a round of reads, the commit index. It only
// delays messages, as a network may, so safety never depends on it.
//
// A message costs its receiver the same wake-ups and the same sync for one entry as for ten. News is *urgent*
// when a client most likely waits for it, and then goes at once:
// - entries, to the followers that formed the last quorum for a commit;
// - a round of reads, to those that formed the last quorum for a round;
// - all news, to a follower that catches up or has just forwarded a request, and during a handover.
//
// Other news is *paced*. A follower that has had a burst of messages gets it Config::pacing_interval after
// the last one, behind a message to another follower. After two intervals it goes alone. So a cluster with
// little to do sends all at once. When a follower of the quorum fails, a paced one takes its place after two
// intervals at most.
#pragma once

#include "raft/state.h"

namespace kvbus::raft {

constexpr int pacing_burst = 16;  // messages

void send_news(State& state);                               // while leading
[[nodiscard]] Instant pacing_deadline(const State& state);  // while leading

// For a heartbeat interval. No effect when this node does not lead.
void suspend_pacing(State& state, NodeId follower);

}  // namespace kvbus::raft
