// Gives kvbus the users and roles of etcd, and switches authentication on if etcd has it on.
#pragma once

#include <vector>

#include <kvbus/auth.h>

#include "migration/target.h"

namespace kvbus::migration {

// The changes that make `present` equal to `wanted`. Users with key files stay, and keep their roles. Pure.
// Errors: unsupported, when a client of etcd would gain or lose access.
[[nodiscard]] Result<std::vector<AuthChange>> changes_between(const AuthState& present,
                                                              const AuthState& wanted);

// Calls changes_between() for the users that kvbus has now. Errors: also those of Target.
[[nodiscard]] Result<std::vector<AuthChange>> plan_users(Target& target, const AuthState& wanted);
[[nodiscard]] Result<void> copy_users(Target& target, const AuthState& wanted);

}  // namespace kvbus::migration
