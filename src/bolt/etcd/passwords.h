// Password hashes as the text that etcd stores. Pure.
//
// bcrypt has its usual form, "$2a$COST$" with 22 characters of salt and 31 of hash. An Argon2id hash of kvbus
// is
// "$kvbus$KIB$PASSES$SALT$VERIFIER", the last two in hexadecimal, with which etcd accepts no password.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <kvbus/auth.h>

namespace kvbus::bolt {

// None: it is in neither form, or kvbus does not take its cost.
[[nodiscard]] std::optional<PasswordHash> parse_password_hash(std::string_view text);
[[nodiscard]] std::string text_of(const PasswordHash& password);  // empty if there is no password

// The text up to the hash, for crypt(3). The salt has 16 bytes.
[[nodiscard]] std::string bcrypt_setting(char variant, std::uint32_t cost, std::string_view salt);

}  // namespace kvbus::bolt
