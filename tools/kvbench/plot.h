// The picture of --plot: throughput and latency over time, and latency by percentile. Pure.
#pragma once

#include <string>
#include <vector>

#include "kvbench/options.h"
#include "kvbench/run.h"

namespace kvbus::bench {

class Plot {
  public:
    void add(const Run& run);  // on the time axis, each run follows the one before
    [[nodiscard]] std::string svg(const Options& options) const;

  private:
    std::vector<Sample> samples_;
    Histogram latency_;
    Duration elapsed_{};
};

}  // namespace kvbus::bench
