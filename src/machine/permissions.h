// Authorizes requests, and explains denials. Pure.
//
// A request without a credential is the leader's own, or came through a port without keys. These checks allow
// it everything, but node/callers.cc keeps such a client away from users and roles.
#pragma once

#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "machine/auth.h"
#include "machine/command.h"

namespace kvbus::machine {

struct Contents;  // machine/writes.h

// The error of all of these is permission_denied, with the user, the access and the range.
[[nodiscard]] Result<void> check_user(const Auth& auth, CredentialId by);  // The credential must still exist.
[[nodiscard]] Result<void> check_access(const Auth& auth, CredentialId by, Access access, KeySpan span);
// `doing` completes "may not", as in "take a backup".
[[nodiscard]] Result<void> check_root(const Auth& auth, CredentialId by, std::string_view doing);
// Requires root even while auth is disabled, since any user could otherwise make itself root for later.
[[nodiscard]] Result<void> check_administrator(const Auth& auth, CredentialId by, std::string_view doing);
[[nodiscard]] Result<void> check_lease_keys(const Auth& auth, const Contents& contents, CredentialId by,
                                            Access access, LeaseId lease);
[[nodiscard]] Result<void> check_command(const Auth& auth, const Contents& contents, const Command& command);

// Returns text such as `the prefix "a/"`. Long keys are truncated, and unprintable bytes are escaped.
[[nodiscard]] std::string described(KeySpan span);

}  // namespace kvbus::machine
