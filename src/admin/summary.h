// How a node is, in words: for health checks, the status page and `systemctl status`. Pure.
#pragma once

#include <string>
#include <string_view>

#include <kvbus/status.h>

#include "node/health.h"

namespace kvbus::admin {

// What is wrong; nothing when all is well.
[[nodiscard]] std::string_view reason_of(node::Health health);

// "follower of n1 in term 3; hears nothing from n3". It changes only with what it says.
[[nodiscard]] std::string summary_of(node::Health health, const EndpointStatus& status);

}  // namespace kvbus::admin
