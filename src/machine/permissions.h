// What each request needs of its user, and the refusal in words. Pure.
//
// A request without a credential came through a port without keys, or is the leader's own. It may do
// everything here; the node keeps the former away from users and roles.
#pragma once

#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "machine/auth.h"
#include "machine/command.h"

namespace kvbus::machine {

struct Contents;  // machine/writes.h

// The error of all of these is permission_denied, with the user, the access and the range.
[[nodiscard]] Result<void> check_user(const Auth& auth, CredentialId by);  // that it still is one
[[nodiscard]] Result<void> check_access(const Auth& auth, CredentialId by, Access access, KeySpan span);
// `doing`: "take a backup".
[[nodiscard]] Result<void> check_root(const Auth& auth, CredentialId by, std::string_view doing);
// The same, but also while auth is disabled: else any user could make itself root for later.
[[nodiscard]] Result<void> check_administrator(const Auth& auth, CredentialId by, std::string_view doing);
[[nodiscard]] Result<void> check_lease_keys(const Auth& auth, const Contents& contents, CredentialId by,
                                            Access access, LeaseId lease);
[[nodiscard]] Result<void> check_command(const Auth& auth, const Contents& contents, const Command& command);

// For people: `the key "a"`, `the prefix "a/"`. Long keys are cut, and bytes that are no text are escaped.
[[nodiscard]] std::string described(KeySpan span);

}  // namespace kvbus::machine
