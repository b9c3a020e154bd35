#include "base/hash.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/hash_avx2.h"

namespace kvbus {

std::uint64_t hash_bytes(std::string_view bytes, std::uint64_t seed) {
#ifdef __x86_64__
    if (bytes.size() > XXH3_MIDSIZE_MAX && __builtin_cpu_supports("avx2"))
        return hash_bytes_avx2(bytes.data(), bytes.size(), seed);
#endif
    return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace kvbus
