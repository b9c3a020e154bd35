// A hash map in many small ones. A map of a library grows all at once, which takes 30 ms for a million
// elements, and the loop would stand still for it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace kvbus::machine {

template <class Map>
class Sharded {
  public:
    // The map for the keys of this hash, which need not be a good one.
    [[nodiscard]] Map& of(std::uint64_t hash) { return shards_[index_of(hash)]; }
    [[nodiscard]] const Map& of(std::uint64_t hash) const { return shards_[index_of(hash)]; }

  private:
    static constexpr int shard_bits = 7;
    // Fibonacci hashing (Knuth, TAOCP 6.4).
    static std::size_t index_of(std::uint64_t hash) { return hash * 0x9e3779b97f4a7c15 >> (64 - shard_bits); }

    std::array<Map, std::size_t{1} << shard_bits> shards_;
};

}  // namespace kvbus::machine
