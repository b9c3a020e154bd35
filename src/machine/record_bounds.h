// Lower and upper bounds on the revisions, versions and leases of a set of records.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

#include "machine/chain.h"

namespace kvbus::machine {

// A closed interval, which starts empty.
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
