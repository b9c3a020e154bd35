// The settings of kvbus-etcd as `kvctl config` shows them: the value in force for each flag, and where the
// user wrote it. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include <kvbus/inspect.h>

#include "launcher/plan.h"

namespace kvbus::launcher {

// `member` has the rows of kvd's table, and `quota_bytes` is the quota in force.
[[nodiscard]] std::vector<NodeSetting> shown_settings(const EtcdSettings& settings, const Plan& plan,
                                                      std::span<const NodeSetting> member,
                                                      std::uint64_t quota_bytes);

}  // namespace kvbus::launcher
