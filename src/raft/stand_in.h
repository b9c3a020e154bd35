// Decides when a witness stands in, and for which holders. Only liveness depends on it (witness.h).
//
// A witness is needed when no majority of voters with a log keeps up: one has died, or has been silent or
// has left an entry unacknowledged for four heartbeat intervals and a round trip. The fastest voters then
// become the holders. Once a majority keeps up again, the leader stops counting the witness, and releases it
// as soon as that majority has all committed entries.
//
// A record must not make the cluster wait for a member without need. So the members that it relies on have
// its floor already, and a leader that no longer hears the witness does not ask it to stand in.
#pragma once

#include <vector>

#include "raft/state.h"

namespace kvbus::raft {

// Only a leader may call these.
void track_witnesses(State& state);
void note_absent_voters(State& state, NodeId lost_leader);  // They have not answered the campaign.
void direct_witnesses(State& state);
void repeat_records(State& state);  // with each heartbeat

// Returns the holders for which a witness stands in, or may still do so.
[[nodiscard]] std::vector<NodeId> holders_in_effect(const State& state);

}  // namespace kvbus::raft
