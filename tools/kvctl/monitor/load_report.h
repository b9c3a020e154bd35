// Sums the load of all members, and judges which resource is short: for doctor and the web console. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kvctl/monitor/diagnosis.h"

namespace kvbus::kvctl {

struct LoadReport {
    // The largest first. Both are empty unless the caller is root.
    std::vector<wire::LoadShare> clients, prefixes;
    // Set while calls wait for long, or are refused.
    std::optional<Finding> overload;
};

[[nodiscard]] LoadReport load_report_of(const Survey& survey);

}  // namespace kvbus::kvctl
