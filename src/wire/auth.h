// The rules for keys, names, passwords and changes of users (kvbus/auth.h), whatever the state. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include <kvbus/auth.h>
#include <kvbus/error.h>

#include "machine/auth.h"

namespace kvbus::wire {

constexpr std::size_t key_text_bytes = 40;  // A CURVE key has this length in Z85.
constexpr std::size_t password_salt_bytes = 16;
constexpr std::size_t password_proof_bytes = 32;  // A verifier has the same size.
constexpr std::size_t token_bytes_max = 256;
constexpr std::size_t token_key_bytes = 32;

using machine::password_memory_kib, machine::password_passes;

// Passwords from etcd use bcrypt (machine::is_bcrypt). At the highest cost a login takes seconds.
constexpr std::uint32_t bcrypt_cost_min = 4;
constexpr std::uint32_t bcrypt_cost_max = 17;
constexpr std::size_t bcrypt_verifier_bytes = 31;

[[nodiscard]] bool is_key_text(std::string_view text);
// 1 to 256 bytes of text, without a blank at either end or an ASCII control character.
[[nodiscard]] bool is_user_name(std::string_view name);
// Refused in new requests only, since logs may hold such names.
[[nodiscard]] bool adds_name_with_c1_control(const AuthChange& change);
// Marks a user that etcd's API added with no_password. No password matches it.
[[nodiscard]] PasswordHash locked_password();
[[nodiscard]] bool has_password(const User& user);

// Validates the parameters of a password's hash. An absent password is valid.
[[nodiscard]] std::optional<Error> check_password_recipe(const PasswordHash& password);
[[nodiscard]] std::optional<Error> check_auth_change(const AuthChange& change);

[[nodiscard]] std::string_view name_of(AuthChangeKind kind);  // "user grant-role", as kvctl has it
[[nodiscard]] std::string_view name_of(Access access);        // "readwrite"

}  // namespace kvbus::wire
