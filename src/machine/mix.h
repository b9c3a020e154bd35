// Folds numbers into a hash. Nodes of different releases compare the results, so they never change. Pure.
#pragma once

#include <concepts>
#include <cstdint>

namespace kvbus::machine {

[[nodiscard]] constexpr std::uint64_t mix(std::uint64_t hash, std::same_as<std::uint64_t> auto... words) {
    ((hash = (hash ^ words) * 0x9e3779b97f4a7c15, hash ^= hash >> 32), ...);
    return hash;
}

}  // namespace kvbus::machine
