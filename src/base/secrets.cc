#include "base/secrets.h"

#include <sodium.h>

#include "base/check.h"

namespace kvbus {
namespace {

void start_sodium() {
    static const bool is_started = sodium_init() >= 0;
    KV_CHECK(is_started, "libsodium cannot start");
}

const unsigned char* raw(std::string_view bytes) {
    return reinterpret_cast<const unsigned char*>(bytes.data());
}

unsigned char* raw(std::string& bytes) {
    return reinterpret_cast<unsigned char*>(bytes.data());
}

}  // namespace

std::string secret_random(std::size_t bytes) {
    start_sodium();
    std::string random(bytes, '\0');
    randombytes_buf(random.data(), bytes);
    return random;
}

std::string secure_hash(std::string_view text, std::size_t bytes, std::string_view key) {
    start_sodium();
    std::string hash(bytes, '\0');
    KV_CHECK(crypto_generichash(raw(hash), bytes, raw(text), text.size(), raw(key), key.size()) == 0);
    return hash;
}

std::string sha256(std::string_view bytes, const std::function<void(std::uint64_t)>& progress) {
    constexpr std::size_t step_bytes = 1 << 20;
    crypto_hash_sha256_state state;
    crypto_hash_sha256_init(&state);
    for (std::size_t at = 0; at < bytes.size(); at += step_bytes) {
        const std::string_view step = bytes.substr(at, step_bytes);
        crypto_hash_sha256_update(&state, raw(step), step.size());
        if (progress) progress(at + step.size());
    }
    std::string hash(crypto_hash_sha256_BYTES, '\0');
    crypto_hash_sha256_final(&state, raw(hash));
    return hash;
}

std::string hmac_sha256(std::string_view key, std::string_view text) {
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, raw(key), key.size());
    crypto_auth_hmacsha256_update(&state, raw(text), text.size());
    std::string code(crypto_auth_hmacsha256_BYTES, '\0');
    crypto_auth_hmacsha256_final(&state, raw(code));
    return code;
}

std::optional<std::string> stretch_password(std::string_view password, std::string_view salt,
                                            std::uint32_t memory_kib, std::uint32_t passes,
                                            std::size_t bytes) {
    start_sodium();
    KV_CHECK(salt.size() == crypto_pwhash_SALTBYTES);
    std::string result(bytes, '\0');
    const int status = crypto_pwhash(raw(result), bytes, password.data(), password.size(), raw(salt), passes,
                                     std::size_t{memory_kib} << 10, crypto_pwhash_ALG_ARGON2ID13);
    return status == 0 ? std::optional(result) : std::nullopt;
}

bool is_same_secret(std::string_view one, std::string_view other) {
    return one.size() == other.size() && sodium_memcmp(one.data(), other.data(), one.size()) == 0;
}

std::string to_hex(std::string_view bytes) {
    std::string digits(2 * bytes.size(), '\0');
    sodium_bin2hex(digits.data(), digits.size() + 1, raw(bytes), bytes.size());
    return digits;
}

std::optional<std::string> from_hex(std::string_view digits) {
    std::string bytes(digits.size() / 2, '\0');
    if (digits.empty()) return bytes;
    const int status =
        sodium_hex2bin(raw(bytes), bytes.size(), digits.data(), digits.size(), nullptr, nullptr, nullptr);
    return status == 0 ? std::optional(bytes) : std::nullopt;
}

}  // namespace kvbus
