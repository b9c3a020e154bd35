// A moment as people and logs write it.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace kvbus::kvctl {

// "2026-12-26T14:03:00Z", with a blank for the T, a fraction, or +01:00 for the Z. Without a zone it is this
// machine's local time; seconds may be left out. Since 1970.
[[nodiscard]] std::optional<std::chrono::milliseconds> parse_time_of_day(std::string_view text);

}  // namespace kvbus::kvctl
