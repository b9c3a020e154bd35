// Lower and upper bounds for the numbers of some records.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

#include "machine/chain.h"

namespace kvbus::machine {

// Both ends belong to it. Empty at first.
struct Interval {
    std::uint64_t min = std::numeric_limits<std::uint64_t>::max();
    std::uint64_t max = 0;

    void include(std::uint64_t number) {
        min = std::min(min, number);
        max = std::max(max, number);
    }
};

struct RecordBounds {
    Interval create_revision;
    Interval mod_revision;
    Interval version;
    Interval lease;

    void include(const Value& value) {
        create_revision.include(value.create_revision.value);
        mod_revision.include(value.mod_revision.value);
        version.include(value.version);
        lease.include(value.lease.value);
    }
};

}  // namespace kvbus::machine
