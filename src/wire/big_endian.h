// Numbers as msgpack and the log's keys write them: most significant byte first, at any alignment.
// Unrolled, each loop becomes one access and one byte swap; -O2 alone keeps the loops.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>

namespace kvbus::wire {

template <std::unsigned_integral T>
constexpr void store_big_endian(char* to, T number) {
#pragma GCC unroll 8
    for (std::size_t i = 0; i < sizeof(T); ++i)
        to[i] = static_cast<char>(number >> (8 * (sizeof(T) - 1 - i)));
}

template <std::unsigned_integral T>
constexpr T load_big_endian(const char* from) {
    T number = 0;
#pragma GCC unroll 8
    for (std::size_t i = 0; i < sizeof(T); ++i)
        number |= static_cast<T>(T{static_cast<unsigned char>(from[i])} << (8 * (sizeof(T) - 1 - i)));
    return number;
}

}  // namespace kvbus::wire
