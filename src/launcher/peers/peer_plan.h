// The part of a Plan about the cluster: the member's name and addresses, the other members, and the peer
// port.
//
// Always: after a restore, a member begins a cluster of its own only if it was told to.
#pragma once

#include "launcher/plan.h"

namespace kvbus::launcher {

// Errors: invalid_argument, with the origin of the setting.
[[nodiscard]] Result<void> plan_peers(const EtcdSettings& settings, const Circumstances& circumstances,
                                      Plan& plan);

}  // namespace kvbus::launcher
