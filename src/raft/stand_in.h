// Decides when a witness stands in, and for which holders. Only liveness depends on it (witness.h).
//
// A witness stands in for a failure, never for a load. It is needed while the members that have failed, or
// have not caught up since, leave no quorum (health.h). The fastest of the others then become the holders.
// Once a quorum keeps up again, the leader stops counting the witness, and releases it as soon as that quorum
// has all committed entries.
//
// A record must not make the cluster wait for a member without need. Therefore
// - the members that a record relies on have its floor already;
// - a leader that does not hear the witness asks for nothing;
// - a leader that has lately missed the witness too suspects its own link, and gives the other members the
//   time to replace it;
// - a leader releases the witness when no holders can commit any more, as when the leader stops. Any member
//   whose log reaches the floor can then win with the witness.
#pragma once

#include <vector>

#include "raft/state.h"

namespace kvbus::raft {

// Only a leader may call these.
void track_witnesses(State& state);
void direct_witnesses(State& state);
void repeat_records(State& state);  // with each heartbeat

// Returns the holders for which a witness stands in, or may still do so.
[[nodiscard]] std::vector<NodeId> holders_in_effect(const State& state);
// Whether a witness stands in for this member, or may still do so.
[[nodiscard]] bool stands_in_for(const State& state, NodeId member);
// Whether a witness stands in, although a quorum of members has the whole log.
[[nodiscard]] bool stands_in_without_use(const State& state);

}  // namespace kvbus::raft
