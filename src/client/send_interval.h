// After how many callbacks the client sends the calls that these have started, so that the nodes work while
// further callbacks run. Pure.
//
// All calls in one batch would have client, nodes and disk take turns. Two batches overlap. Each further one
// costs the nodes a round of messages and a sync, so few calls are not divided.
#pragma once

#include <algorithm>
#include <cstddef>

namespace kvbus::client {

// `calls` are those under way, and those whose callbacks are due. Encryption is more work to overlap.
[[nodiscard]] constexpr std::size_t callbacks_per_send(std::size_t calls, bool is_encrypted) {
    constexpr std::size_t batch_min = 128, batch_max = 256;
    if (is_encrypted) return batch_min;
    return calls < 2 * batch_min ? batch_max : std::min((calls + 1) / 2, batch_max);
}

}  // namespace kvbus::client
