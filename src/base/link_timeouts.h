// How long a connection between two hosts may take for each of its steps. Plain data.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/time.h"

namespace kvbus {

struct LinkTimeouts {
    Duration connect = std::chrono::seconds{1};         // for TCP's handshake
    Duration handshake = std::chrono::seconds{3};       // for those of TLS and ZeroMQ together
    Duration unacknowledged = std::chrono::seconds{5};  // until the other host counts as gone

    // A usable election timeout is five round trips or more, and all handshakes take seven.
    [[nodiscard]] static constexpr LinkTimeouts for_election_timeout(Duration timeout) {
        const LinkTimeouts least;
        return {std::max(least.connect, timeout), std::max(least.handshake, 2 * timeout),
                std::max(least.unacknowledged, timeout)};
    }
};

}  // namespace kvbus
