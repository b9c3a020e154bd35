// Classifies KVD_… variables as settings, typos, or service links of a container runtime. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

namespace kvbus::kvd {

// Maps data-dir to KVD_DATA_DIR.
[[nodiscard]] std::string variable_of(std::string_view flag);

// Returns whether Kubernetes or Docker set the variable for a service or linked container named kvd or kvd-*.
// Docker's KVD_NAME collides with a setting, but its value is never a valid node name.
[[nodiscard]] bool is_service_link(std::string_view variable, std::string_view value);

// Returns the non-empty KVD_ variables that are neither settings nor service links. `environment` has
// NAME=VALUE entries. Errors: invalid_argument, if a variable looks like a misspelled setting.
[[nodiscard]] Result<std::vector<std::string>> unknown_variables(std::span<const std::string> environment,
                                                                 std::span<const std::string_view> flags);

}  // namespace kvbus::kvd
