// Durations in Go's syntax, as the users of etcd and etcdctl write them: 0, 500ms, 1m30s, 1.5h. The unit d,
// of 24 hours, is an addition. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "base/time.h"

namespace kvbus {

// Returns nothing for a negative or malformed duration.
[[nodiscard]] std::optional<Duration> parse_go_duration(std::string_view text);

// Takes all that Go does, also a sign, and cuts the duration to ten years, which stand for "never".
[[nodiscard]] std::optional<Duration> parse_any_go_duration(std::string_view text);

}  // namespace kvbus
