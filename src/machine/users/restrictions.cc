#include "machine/users/restrictions.h"

#include <vector>

#include "machine/auth.h"

namespace kvbus::machine {
namespace {

void restrict_user(User& user, const AuthChange& change) {
    using enum AuthChangeKind;
    if (change.kind == set_password) user.password_id = {};
    if (change.kind == revoke_role) std::erase(user.roles, change.role);
    if (change.kind == remove_key)
        std::erase_if(user.keys, [&](const PublicKey& key) { return key.key == change.public_key; });
}

// A grant replaces the permission for the same range, and may allow less.
void restrict_role(Role& role, const AuthChange& change) {
    const Permission& named = change.permission;
    std::erase_if(role.permissions, [&](const Permission& held) {
        return held.key == named.key && held.range_end == named.range_end &&
               (change.kind == AuthChangeKind::revoke_permission || !includes(named.access, held.access));
    });
}

}  // namespace

bool apply_restriction(AuthState& state, const AuthChange& change) {
    using enum AuthChangeKind;
    switch (change.kind) {
        case enable:
            state.is_enabled = true;
            return true;
        case delete_user:
            std::erase_if(state.users, [&](const User& user) { return user.name == change.name; });
            return true;
        case set_password:
        case revoke_role:
        case remove_key:
            for (User& user : state.users)
                if (user.name == change.name) restrict_user(user, change);
            return true;
        case grant_permission:
        case revoke_permission:
            for (Role& role : state.roles)
                if (role.name == change.role) restrict_role(role, change);
            return true;
        default:
            return false;
    }
}

}  // namespace kvbus::machine
