// Audits promises of README that no history of calls can show. Each audit begins and ends with a healed
// cluster whose nodes agree, and throws a Violation. One thread.
#pragma once

#include "sim/cluster.h"

namespace kvbus::sim {

// Writes over slow links, or to slow disks, are on a majority of the members' disks. Any one machine may be
// lost right after them.
void audit_second_copy_and_loss(Cluster& cluster);

// After all members have stopped cleanly in any order, any half of them serves with the witness.
void audit_clean_stops(Cluster& cluster);

// A member that returns catches up, although writers offer more than its link carries.
void audit_catch_up_in_flood(Cluster& cluster);

}  // namespace kvbus::sim
