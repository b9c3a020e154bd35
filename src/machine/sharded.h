// A sharded hash map. Rehashing a single map of a million elements would stall the event loop for 30 ms.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace kvbus::machine {

template <class Map>
class Sharded {
  public:
    // The hash need not be well distributed.
    [[nodiscard]] Map& of(std::uint64_t hash) { return shards_[index_of(hash)]; }
    [[nodiscard]] const Map& of(std::uint64_t hash) const { return shards_[index_of(hash)]; }

  private:
    static constexpr int shard_bits = 7;
    // Fibonacci hashing (Knuth, TAOCP 6.4).
    static std::size_t index_of(std::uint64_t hash) { return hash * 0x9e3779b97f4a7c15 >> (64 - shard_bits); }

    std::array<Map, std::size_t{1} << shard_bits> shards_;
};

}  // namespace kvbus::machine
