// Passwords, for people and for gateways. A client needs a key in any case; a token then makes it act as
// another user.
//
//     auto token = kvbus::log_in(client, "carol", password);
//     if (!token.ok()) return fail(token.error());
//     kvbus::Client as_carol({.keys = options.keys, .token = *token});
//
// The slow part, Argon2id with 19 MiB, runs here and takes some 20 ms. A program that calls these functions
// links libsodium.
#pragma once

#include <string>
#include <string_view>

#include <kvbus/client.h>

namespace kvbus {

// Hashes a password for an AuthChange. Errors: invalid_argument (empty password), io (out of memory).
[[nodiscard]] Result<PasswordHash> hash_password(std::string_view password);

// A token expires 12 hours of cluster time after its last use. It ends earlier with its user or password.
// Errors: unauthenticated (name or password is wrong), overloaded (after five wrong ones: one try a second).
[[nodiscard]] Result<std::string> log_in(Client& client, std::string_view name, std::string_view password);

// Logs in a user whom the caller has authenticated. Needs the role gateway. Errors: permission_denied.
[[nodiscard]] Result<std::string> log_in_by_name(Client& client, std::string_view name);

}  // namespace kvbus
