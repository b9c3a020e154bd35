// Whether a node does all that it is asked for, in one word, for those who watch over it. Of several things
// that are wrong it is the one that a person should know first.
#pragma once

#include <cstdint>

namespace kvbus::node {

enum class Health : std::uint8_t {
    good,
    starting,   // it reads its data, or joins
    no_leader,  // that it knows of: it cannot reach a majority, or there is an election
    behind,     // it catches up with its leader, or its state was not compared with the others' yet
    corrupt,    // its state is not the others', and it serves nothing
    split,      // it began a cluster of its own, beside others that take it for a member of theirs
    no_space,   // it serves, but takes no writes that need room on its disk
    memory,     // the same, for room in its memory
    most_full,  // it leads, and takes no writes that need room on the disks of a majority
    stopping,
};

}  // namespace kvbus::node
