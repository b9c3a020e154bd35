// Finds common trouble in the status of all members. Pure.
#pragma once

#include <string>
#include <vector>

#include "kvctl/monitor/survey.h"

namespace kvbus::kvctl {

struct Finding {
    std::string kind;  // a word for scripts: "slow-disk"
    std::string what;
    std::string remedy;
};

// Returns the most severe finding first.
[[nodiscard]] std::vector<Finding> diagnose(const Survey& survey, const AuthState& auth = {});

}  // namespace kvbus::kvctl
