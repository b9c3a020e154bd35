// A node's status in the text format of Prometheus. Names and help stand in wire/schema/status.h. Pure.
#pragma once

#include <string>

#include "wire/node_status.h"

namespace kvbus::admin {

[[nodiscard]] std::string metrics_of(const wire::NodeStatus& status, bool is_healthy);

}  // namespace kvbus::admin
