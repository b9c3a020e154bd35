// Where a node's memory goes, as text.
#pragma once

#include <string>

#include "wire/node_status.h"

namespace kvbus::kvctl {

// "data 1.2 MB, history 20 kB, …, other 31 MB". The parts add up to the RSS.
[[nodiscard]] std::string memory_breakdown(const wire::NodeStatus& node);

}  // namespace kvbus::kvctl
