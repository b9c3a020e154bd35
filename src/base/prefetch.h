// Loads objects into the processor's cache ahead of their use.
#pragma once

#include <cstddef>

namespace kvbus {

// The cache misses of all lines overlap, whereas code that reads field after field waits for each in turn.
// GCC drops the call of a function that only prefetches, unless it is inlined.
[[gnu::always_inline]] inline void prefetch(const void* memory, std::size_t bytes) {
    constexpr std::size_t line_bytes = 64;
    for (std::size_t at = 0; at < bytes; at += line_bytes)
        __builtin_prefetch(static_cast<const char*>(memory) + at);
}

template <class T>
[[gnu::always_inline]] inline void prefetch(const T& object) {
    prefetch(&object, sizeof object);
}

}  // namespace kvbus
