// What a change makes of users, roles and keys, or why it is refused. Who may ask for it is permissions.h.
// Pure.
//
// Always true: a public key is one user's or one node's; each role of a user exists; the last key of the last
// user with the role root stays.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include <kvbus/error.h>

#include "machine/auth.h"

namespace kvbus::machine {

constexpr std::size_t auth_bytes_max = 2 << 20;  // of Auth::bytes(): some 10,000 users
constexpr std::size_t user_keys_max = 8;
constexpr std::size_t user_roles_max = 64;
constexpr std::size_t cluster_keys_max = 8;  // renewals that have begun, and the key before them
constexpr std::size_t node_keys_max = 64;    // nodes with keys

// Errors: name_not_found, name_exists, still_needed, too_large.
[[nodiscard]] Result<Auth> changed(const Auth& auth, const AuthChange& change);

// After a change of members: nodes have joined, or have left and lose their keys. Nothing when it is the
// same.
[[nodiscard]] std::optional<Auth> with_members(const Auth& auth, std::span<const std::string> names);

}  // namespace kvbus::machine
