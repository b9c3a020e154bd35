// What is shown of a simulated node. Its log and what is durable are read from its disk, not from the node,
// which a mutant may have misled. One thread.
#pragma once

#include "recording/recording.h"
#include "sim/replica.h"

namespace kvbus::sim {

[[nodiscard]] recording::Node node_view(Replica& replica);

}  // namespace kvbus::sim
