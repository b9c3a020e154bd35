// Runs a plan in a child process, since a mutant may abort or hang. The caller must have only one thread.
#pragma once

#include <functional>
#include <string>

#include <kvbus/error.h>

#include "base/mutant.h"
#include "base/time.h"
#include "recording/recording.h"
#include "sim/campaign.h"
#include "sim/plan.h"

namespace kvbus::sim {

// What `work` returns, with the mutant at work. Errors: those of `work`; internal, when its process aborts;
// timeout, when it takes longer than `at_most`; too_large, when it runs out of memory.
[[nodiscard]] Result<std::string> work_apart(Mutant mutant, Duration at_most,
                                             const std::function<Result<std::string>()>& work);

// What `show` makes of the plan's recording. An abort is a finding like any other. Errors as above.
[[nodiscard]] Result<std::string> record_apart(const Plan& plan, Mutant mutant,
                                               const std::function<std::string(recording::Recording)>& show,
                                               Duration at_most = hang_after_usually);

}  // namespace kvbus::sim
