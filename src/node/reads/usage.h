// One part of the answer to "what takes the memory below this prefix". Pure.
#pragma once

#include <kvbus/inspect.h>

#include "machine/machine.h"
#include "wire/client_frames.h"

namespace kvbus::node {

// It ends with the key at which so many values were looked at, or the reply has 1 MiB.
[[nodiscard]] UsagePart usage_of(const machine::Machine& machine, const wire::UsageRequest& request,
                                 std::uint64_t values_max);

}  // namespace kvbus::node
