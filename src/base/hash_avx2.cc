// Compiled with -mavx2. It uses no inline function of C++, whose copy the linker might give to other callers.
#include "base/hash_avx2.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace kvbus {

std::uint64_t hash_bytes_avx2(const char* bytes, std::size_t size, std::uint64_t seed) {
    return XXH3_64bits_withSeed(bytes, size, seed);
}

}  // namespace kvbus
