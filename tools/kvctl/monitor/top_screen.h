// Renders kvctl top: a row for each member, charts of recent surveys, and doctor's findings. Pure.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "kvctl/monitor/survey.h"

namespace kvbus::kvctl {

class TopScreen {
  public:
    // Rates cover the time since the previous survey, or since the members' start for the first survey.
    [[nodiscard]] std::string next(const Survey& survey, std::size_t columns);

  private:
    struct Before {
        std::uint64_t uptime_ms = 0;
        Latencies served;
    };

    std::map<NodeId, Before> before_;
    bool has_begun_ = false;
    std::deque<double> rates_;
    std::deque<double> latencies_;  // in milliseconds
};

}  // namespace kvbus::kvctl
