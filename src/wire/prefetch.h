// Prefetches for a pass over many records that are not cached. The processor's own prefetch fails there:
// a reader skips the values, and a writer turns to other memory between two records.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace kvbus::wire {

// Call it after a record of `taken` bytes. Prefetches as many bytes, a few records ahead.
[[gnu::always_inline]] inline void prefetch_ahead(std::string_view rest, std::size_t taken) {
    constexpr std::size_t line = 64, distance = 1024;
    const std::size_t end = std::min(rest.size(), distance + std::min(taken, distance));
    for (std::size_t at = distance; at < end; at += line)
        __builtin_prefetch(rest.data() + at);
}

}  // namespace kvbus::wire
