// hash_bytes() for processors with AVX2: the same results, sooner for long inputs.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kvbus {

[[nodiscard]] std::uint64_t hash_bytes_avx2(const char* bytes, std::size_t size, std::uint64_t seed);

}  // namespace kvbus
