// Does to a cluster what an act says. One thread.
#pragma once

#include "sim/act.h"
#include "sim/cluster.h"

namespace kvbus::sim {

// Runs the cluster up to the time of the act first. The effect lasts until another act ends it, or all is
// mended. An act that finds nothing to do has no effect, and neither has one that is refused.
void perform(Cluster& cluster, const Act& act);

// Whether the act would leave no majority of whole disks. No cluster goes on then, and that is no finding.
[[nodiscard]] bool is_refused(Cluster& cluster, const Act& act);

}  // namespace kvbus::sim
