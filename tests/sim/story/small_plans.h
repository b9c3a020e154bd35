// Plans that are told in few sentences: few nodes, few calls, few faults, little time. Pure functions.
#pragma once

#include <cstdint>

#include "sim/plan.h"

namespace kvbus::sim {

// The weather and the kinds of calls of draw_plan(seed), for some elections' time.
[[nodiscard]] Plan draw_small_plan(std::uint64_t seed);

// The plan with a few changes, most of which make it smaller. The seed decides which.
[[nodiscard]] Plan vary(Plan plan, std::uint64_t seed);

}  // namespace kvbus::sim
