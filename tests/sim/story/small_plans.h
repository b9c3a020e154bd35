// Plans with short stories: few nodes, few calls, few faults and little time. Pure functions.
#pragma once

#include <cstdint>

#include "sim/plan.h"

namespace kvbus::sim {

// Keeps the conditions and the kinds of calls of draw_plan(seed), for a few election timeouts.
[[nodiscard]] Plan draw_small_plan(std::uint64_t seed);

// The plan with a few changes, most of which make it smaller. The seed decides which.
[[nodiscard]] Plan vary(Plan plan, std::uint64_t seed);

}  // namespace kvbus::sim
