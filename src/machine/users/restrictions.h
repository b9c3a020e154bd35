// Separates what a change of users takes away from what it grants. Pure.
#pragma once

#include <kvbus/auth.h>

namespace kvbus::machine {

// Takes from `state` at least the access that the change takes, and grants none. Returns whether the change
// may take any. The result serves only for access checks: it may break the invariants of auth_change.h.
bool apply_restriction(AuthState& state, const AuthChange& change);

}  // namespace kvbus::machine
