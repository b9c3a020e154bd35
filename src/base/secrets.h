// Cryptography for passwords and tokens, by libsodium. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace kvbus {

[[nodiscard]] std::string secret_random(std::size_t bytes);

// BLAKE2b of 16 to 64 bytes. The key is empty, or has 16 to 64 bytes.
[[nodiscard]] std::string secure_hash(std::string_view text, std::size_t bytes, std::string_view key = {});

// Only third-party formats use SHA-256. `progress`, if given, gets the number of bytes hashed so far.
[[nodiscard]] std::string sha256(std::string_view bytes,
                                 const std::function<void(std::uint64_t)>& progress = {});

[[nodiscard]] std::string hmac_sha256(std::string_view key, std::string_view text);

// Computes Argon2id with a salt of 16 bytes. Returns nothing if memory runs out.
[[nodiscard]] std::optional<std::string> stretch_password(std::string_view password, std::string_view salt,
                                                          std::uint32_t memory_kib, std::uint32_t passes,
                                                          std::size_t bytes);

// Compares in constant time.
[[nodiscard]] bool is_same_secret(std::string_view one, std::string_view other);

[[nodiscard]] std::string to_hex(std::string_view bytes);
[[nodiscard]] std::optional<std::string> from_hex(std::string_view digits);

}  // namespace kvbus
