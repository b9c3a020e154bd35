// Finds resources that Kubernetes encrypts now, and of which the history on disk still has plain values. One
// thread.
#pragma once

#include <vector>

#include "kvctl/monitor/diagnosis.h"

namespace kvbus::kvctl::kubernetes {

// Searches from the oldest revision on, for a few seconds at most. A caller that may not read the keys
// gets no finding.
[[nodiscard]] std::vector<Finding> find_plain_history(const Globals& globals, Client& client);

}  // namespace kvbus::kvctl::kubernetes
