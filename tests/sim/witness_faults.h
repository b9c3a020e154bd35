// What can happen to a witness, and what its records mean for the rest of the cluster. One thread.
#pragma once

#include <functional>

#include "sim/cluster.h"

namespace kvbus::sim {

// Nothing happens if the cluster cannot do without the witness.
void wipe_witness(Cluster& cluster, Random& dice, Duration down);

// Whether the witness can help to elect one of the members that are not gone, whichever record it ends up
// with.
[[nodiscard]] bool can_vote(const Cluster& cluster, NodeId witness,
                            const std::function<bool(NodeId)>& is_gone);

// A leader may make a member the only holder in the instant in which that member is lost. The cluster then
// rightly waits for it.
void bring_back_needed_members(Cluster& cluster);

// Whether each witness has a record, and stands in only where the members with data are no majority.
[[nodiscard]] bool are_witnesses_at_rest(const Cluster& cluster);

}  // namespace kvbus::sim
