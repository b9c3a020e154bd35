// Parses timestamps as users and logs write them.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace kvbus::kvctl {

// Accepts "2026-12-26T14:03:00Z", also with a space for the T, a fraction, no seconds, or +01:00 for the Z.
// The default zone is the local one. Returns Unix time.
[[nodiscard]] std::optional<std::chrono::milliseconds> parse_time_of_day(std::string_view text);

}  // namespace kvbus::kvctl
