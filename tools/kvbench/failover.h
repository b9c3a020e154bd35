// Workload::failover: the leader of a cluster that kvbench has started fails under load, once in each trial.
#pragma once

#include <cstdint>
#include <functional>

#include "kvbench/options.h"
#include "kvbench/run.h"

namespace kvbus::bench {

struct Trial {
    Duration new_leader{};    // from the signal until another node says that it leads
    Duration next_write{};    // from the signal to the acknowledgement of a write that began after it
    std::uint64_t terms = 0;  // elapsed terms; more than 1 means that an election failed
    Run run{};                // the load around the fault, without server statistics
};

// Calls `report` after each trial. SIGINT, SIGTERM, SIGHUP and SIGPIPE end the trials with an error.
[[nodiscard]] Result<void> run_trials(const Options& options,
                                      const std::function<void(const Trial&)>& report);

}  // namespace kvbus::bench
