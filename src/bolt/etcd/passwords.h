// Password hashes as the text that etcd stores. Pure.
//
// bcrypt has its usual form, "$2a$COST$" with 22 characters of salt and 31 of hash. kvbus's Argon2id hash is
// "$kvbus$KIB$PASSES$SALT$VERIFIER", the last two in hexadecimal; etcd accepts no password for it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <kvbus/auth.h>

namespace kvbus::bolt {

// Returns nothing if the text is in neither form, or if kvbus does not accept its cost.
[[nodiscard]] std::optional<PasswordHash> parse_password_hash(std::string_view text);
[[nodiscard]] std::string text_of(const PasswordHash& password);  // Returns "" if there is no password.

// Returns the text before the hash, as crypt(3) takes it. The salt has 16 bytes.
[[nodiscard]] std::string bcrypt_setting(char variant, std::uint32_t cost, std::string_view salt);

}  // namespace kvbus::bolt
