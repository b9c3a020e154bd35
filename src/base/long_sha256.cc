#include "base/long_sha256.h"

#include <sodium.h>

namespace kvbus {

std::string long_sha256(std::string_view bytes, const std::function<void(std::uint64_t)>& progress) {
    constexpr std::size_t step_bytes = 1 << 20;
    crypto_hash_sha256_state state;
    crypto_hash_sha256_init(&state);
    for (std::size_t at = 0; at < bytes.size(); at += step_bytes) {
        const std::string_view step = bytes.substr(at, step_bytes);
        crypto_hash_sha256_update(&state, reinterpret_cast<const unsigned char*>(step.data()), step.size());
        progress(at + step.size());
    }
    std::string hash(crypto_hash_sha256_BYTES, '\0');
    crypto_hash_sha256_final(&state, reinterpret_cast<unsigned char*>(hash.data()));
    return hash;
}

}  // namespace kvbus
