// A member's health in one word, for monitoring. Of several problems, the most important one is reported.
#pragma once

#include <cstdint>

namespace kvbus::node {

enum class Health : std::uint8_t {
    good,
    starting,   // The member is loading its data, or joining.
    no_leader,  // The member cannot reach a majority, or an election is running.
    behind,     // The member is catching up, or its state is not verified yet.
    corrupt,    // The state differs from that of the other members, and is not served.
    split,      // Another cluster counts this member as its own, or the cluster was founded twice.
    no_space,   // The disk is full, so writes that add data are rejected.
    memory,     // The memory is full, with the same effect.
    most_full,  // The member leads, and the disks of a majority are full.
    stopping,
};

}  // namespace kvbus::node
