// Compares the results of `check perf` with their bounds, and formats the verdict. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "base/time.h"
#include "kvctl/printer.h"

namespace kvbus::kvctl {

struct PerfFigures {
    std::uint64_t rate = 0;        // writes per second that were offered
    std::uint64_t throughput = 0;  // writes per second that were acknowledged
    Duration p99{}, slowest{};
    std::uint64_t errors = 0;
};

[[nodiscard]] bool passes(const PerfFigures& figures);
[[nodiscard]] std::string verdict_text(const PerfFigures& figures, Format format);

}  // namespace kvbus::kvctl
