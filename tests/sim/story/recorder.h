// Plays a plan as run() does, and writes down what a person would see of it. One thread.
//
// Invariant: watching changes nothing, so Recording::trace is that of run().
#pragma once

#include <functional>

#include "recording/recording.h"
#include "sim/plan.h"

namespace kvbus::sim {

// The recording ends with the finding of the checker, or else with the plan's duration: the proofs that
// follow it are run, and shown only where they fail. `on_step` may end the run by throwing a Violation.
[[nodiscard]] recording::Recording record(
    const Plan& plan, const std::function<void()>& on_step = [] {});

}  // namespace kvbus::sim
