// The page at /: one file of HTML that is whole without its script. The script only fetches it again. Pure.
#pragma once

#include <string>
#include <string_view>

#include "admin/published.h"

namespace kvbus::admin {

// `report` is null while the node starts. `stall`: what stands still, if anything.
[[nodiscard]] std::string status_page(node::Health health, const Report* report, std::string_view stall);

}  // namespace kvbus::admin
