// Whole files in the format of age, version 1 (c2sp.org/age), for X25519 keys. Any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "kvctl/offsite/age/keys.h"

namespace kvbus::kvctl::age {

constexpr std::size_t recipients_max = 100;

// There are 1 to recipients_max recipients.
[[nodiscard]] std::string encrypt(std::string_view plain, std::span<const Recipient> recipients);
// Errors: permission_denied (the file is for other keys), damaged.
[[nodiscard]] Result<std::string> decrypt(std::string_view file, std::span<const Identity> identities);

}  // namespace kvbus::kvctl::age
