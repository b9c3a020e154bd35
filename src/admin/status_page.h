// Renders the page at / as self-contained HTML, whose script only refreshes it. Pure.
#pragma once

#include <string>
#include <string_view>

#include "admin/published.h"

namespace kvbus::admin {

// `report` is null while the node starts. `stall` names the stalled component, if any.
[[nodiscard]] std::string status_page(node::Health health, const Report* report, std::string_view stall);

}  // namespace kvbus::admin
