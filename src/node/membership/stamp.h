// A node's monotonic clock, as its greetings carry it.
#pragma once

#include <cstdint>

#include "base/time.h"

namespace kvbus::node {

[[nodiscard]] inline std::uint64_t stamp_of(Instant now) {
    return static_cast<std::uint64_t>(to_microseconds(now - Instant{}));
}

}  // namespace kvbus::node
