// What a cluster must come to once nothing disturbs it: a quorum that is whole serves, whatever went before,
// what has a time to live ends, watchers
// are told of it, and all nodes agree. All go on with the simulation until it is so, and throw Violation when
// it does not come to it in time. One thread.
#pragma once

#include <string>
#include <string_view>

#include "sim/cluster.h"

namespace kvbus::sim {

// A client writes this key. `what` describes that write in the Violation.
void wait_for_write(Cluster& cluster, std::string_view what, const std::string& key);

// Mends the cluster, leaves a random quorum alone until it has served, and starts the rest.
void prove_liveness(Cluster& cluster);

// Once nobody asks for changes of members any more, a random quorum of those that there are serves alone too.
void prove_quorum_after_changes(Cluster& cluster);

// All leases end, and all keys that live for a time: nobody keeps them alive any more.
void prove_expiry(Cluster& cluster);

// All watchers are told everything.
void prove_watches(Cluster& cluster);

// All nodes whose disks are whole come to the same log, all of it applied, and hold what it says.
void prove_agreement(Cluster& cluster);

}  // namespace kvbus::sim
