// Sums over some live records. They let a removal account for its keys without visiting them.
#pragma once

#include <cstdint>

#include "machine/chain.h"

namespace kvbus::machine {

struct Tally {
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;  // Counts keys and values.
    std::uint64_t hash = 0;

    [[nodiscard]] static Tally of(const Key& key, const Value& value) {
        return {1, std::uint64_t{key.size} + value.size, value.hash};
    }
    void operator+=(const Tally& other) {
        *this = {keys + other.keys, bytes + other.bytes, hash + other.hash};
    }
    void operator-=(const Tally& other) {
        *this = {keys - other.keys, bytes - other.bytes, hash - other.hash};
    }
};

}  // namespace kvbus::machine
