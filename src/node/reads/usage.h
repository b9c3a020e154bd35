// Sums up the memory that the keys under a prefix use, one page at a time. Pure.
#pragma once

#include <kvbus/inspect.h>

#include "machine/machine.h"
#include "wire/client_frames.h"

namespace kvbus::node {

// A page ends once `values_max` values were visited, or its prefixes take 1 MiB.
[[nodiscard]] UsagePart usage_of(const machine::Machine& machine, const wire::UsageRequest& request,
                                 std::uint64_t values_max);

}  // namespace kvbus::node
