// The slow step of a login, for callers that make the requests themselves. Any thread.
#pragma once

#include <string>
#include <string_view>

#include <kvbus/auth.h>
#include <kvbus/error.h>

namespace kvbus::client {

// Errors: invalid_argument (the password is empty), io (no memory).
[[nodiscard]] Result<std::string> proof_of(std::string_view password, const PasswordHash& recipe);

}  // namespace kvbus::client
