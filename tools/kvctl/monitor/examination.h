// Asks all members, and diagnoses what they say: for doctor and the web console. Any thread.
#pragma once

#include <vector>

#include "kvctl/monitor/diagnosis.h"

namespace kvbus::kvctl {

struct Examination {
    Survey nodes;
    std::vector<Finding> findings;
};

[[nodiscard]] Examination examine(const Globals& globals, Client& client, const std::vector<Member>& members);

}  // namespace kvbus::kvctl
