// Describes a node's health in words, for health checks, the status page and `systemctl status`. Pure.
#pragma once

#include <string>
#include <string_view>

#include <kvbus/status.h>

#include "node/health.h"

namespace kvbus::admin {

// Returns the problem, or an empty string for a healthy node.
[[nodiscard]] std::string_view reason_of(node::Health health);

// Returns text such as "follower of n1 in term 3; hears nothing from n3", which changes only with the state.
[[nodiscard]] std::string summary_of(node::Health health, const EndpointStatus& status);

}  // namespace kvbus::admin
