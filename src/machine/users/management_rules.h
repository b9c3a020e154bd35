// The rules that keep a cluster manageable, whichever protocol a change of users comes by. Pure.
//
// - A caller without a user may change users only while authentication is off.
// - While authentication is on, the user root exists and has the role root. A cluster with key files needs
//   that only for changes through etcd's API, since any key with the role root can manage it natively.
// - Only root chooses the cost of a password's hash, which every login under that name pays.
//
// From level_management_rules on, the state machine checks them when it applies a change. Below that level,
// the member that gets the request checks them against its own state.
#pragma once

#include <kvbus/error.h>

#include "machine/auth.h"
#include "machine/command.h"

namespace kvbus::machine {

// Errors: permission_denied; name_not_found and still_needed, which concern the user root.
[[nodiscard]] Result<void> check_management_rules(const Auth& auth, const ChangeAuth& command,
                                                  CredentialId by);

}  // namespace kvbus::machine
