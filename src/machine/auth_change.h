// Validates and applies a change of users, roles or keys. permissions.h decides who may request it. Pure.
//
// Invariant: a public key has one owner, a user's roles exist, and the last key with the role root stays.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include <kvbus/error.h>

#include "machine/auth.h"

namespace kvbus::machine {

constexpr std::size_t auth_bytes_max = 2 << 20;  // Bounds Auth::bytes(), and fits about 10,000 users.
constexpr std::size_t user_keys_max = 8;
constexpr std::size_t user_roles_max = 64;
constexpr std::size_t cluster_keys_max = 8;  // Counts the current key and unfinished rotations.
constexpr std::size_t node_keys_max = 64;    // Number of members that may have keys.

// Errors: name_not_found, name_exists, still_needed, too_large.
[[nodiscard]] Result<Auth> changed(const Auth& auth, const AuthChange& change);

// Marks the members that have joined, and drops the keys of removed ones. Returns nothing without a change.
[[nodiscard]] std::optional<Auth> with_members(const Auth& auth, std::span<const std::string> names);

}  // namespace kvbus::machine
