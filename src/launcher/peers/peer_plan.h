// The cluster's part of a Plan: the member's name and addresses, the other members, and the peer port.
//
// Invariant: after a restore, a member founds a cluster of its own only if its settings ask for that.
#pragma once

#include "launcher/plan.h"

namespace kvbus::launcher {

// Errors: invalid_argument, with the origin of the setting.
[[nodiscard]] Result<void> plan_peers(const EtcdSettings& settings, const DirectoryState& directory_state,
                                      Plan& plan);

}  // namespace kvbus::launcher
