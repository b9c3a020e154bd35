// Finds leases in the cluster: those of exported and imported keys, and the one that a command line means.
#pragma once

#include <chrono>
#include <map>
#include <vector>

#include <kvbus/client.h>

namespace kvbus::kvctl {

using LeaseTimes = std::map<LeaseId, std::chrono::milliseconds>;

[[nodiscard]] std::vector<Result<LeaseStatus>> lease_statuses(Client& client,
                                                              const std::vector<LeaseId>& leases);

// Returns the granted TTL of each lease that exists.
[[nodiscard]] Result<LeaseTimes> granted_times(Client& client, std::vector<LeaseId> leases);

// Command lines have ids in hex, and JSON has them in decimal. A long id that names no lease in hex stands
// for the lease that its digits name in decimal, if there is one.
[[nodiscard]] LeaseId lease_meant(Client& client, LeaseId written);

}  // namespace kvbus::kvctl
