// What the lives of a cluster met. Plain data.
#pragma once

#include <cstdint>

namespace kvbus::powercut {

struct Figures {
    std::uint64_t cuts = 0;
    std::uint64_t in_first_start = 0;
    std::uint64_t before_serving = 0;  // in later starts
    std::uint64_t torn_records = 0;    // starts that met a part of one at the end of the log
    std::uint64_t torn_segments = 0;   // of these, at level 5
    std::uint64_t torn_snapshots = 0;  // starts that met a part of one, taken or received
    std::uint64_t received = 0;        // snapshots, whole
    std::uint64_t joins = 0;
    std::uint64_t removals = 0;
    std::uint64_t acknowledged = 0;  // writes
};

}  // namespace kvbus::powercut
