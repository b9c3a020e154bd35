// The values of etcd's flags, in Go's syntax. Pure.
#pragma once

#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "launcher/settings/flag_table.h"

namespace kvbus::launcher {

// A boolean becomes "true" or "false", a number loses its plus sign, and an empty text stays empty. Errors:
// invalid_argument, with the value and what is expected.
[[nodiscard]] Result<std::string> canonical_value(Type type, std::string_view text);

// Removes surrounding spaces and line ends, including Unicode's invisible ones.
[[nodiscard]] std::string_view trimmed(std::string_view text);

}  // namespace kvbus::launcher
