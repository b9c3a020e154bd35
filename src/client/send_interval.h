// Decides after how many callbacks the client sends the calls that those callbacks have started, so that the
// nodes work while further callbacks run. Pure.
//
// All calls in one batch would have client, leader, followers and disks take turns. Each further batch keeps
// one more of them busy, but costs a round of messages and a sync: about the CPU time of a hundred calls.
// With a single batch, one pipelining client completed 10 % fewer calls in tools/compare.
#pragma once

#include <algorithm>
#include <cstddef>

namespace kvbus::client {

// `calls` counts calls in flight and calls whose callbacks are due. Encryption adds a stage at each hop.
[[nodiscard]] constexpr std::size_t callbacks_per_send(std::size_t calls, bool is_encrypted) {
    constexpr std::size_t calls_per_round = 100;
    const std::size_t stages = is_encrypted ? 8 : 4;
    const std::size_t batches = std::clamp<std::size_t>(calls / calls_per_round, 1, stages);
    return std::max((calls + batches - 1) / batches, calls_per_round);
}

}  // namespace kvbus::client
