#include "migration/users.h"

#include <algorithm>
#include <string>

#include "machine/auth.h"
#include "migration/progress.h"
#include "process/interruption.h"

namespace kvbus::migration {
namespace {

bool contains(const auto& items, const auto& item) {
    return std::ranges::find(items, item) != items.end();
}

class UsersPlan {
  public:
    UsersPlan(const AuthState& present, const AuthState& wanted) : present_(present), wanted_(wanted) {}

    Result<std::vector<AuthChange>> make() && {
        if (present_.state().is_enabled && !wanted_.state().is_enabled)
            return Error{
                Code::unsupported,
                "etcd has authentication off, so kvbus would refuse its clients; run 'kvctl auth disable'"};
        for (const Role& role : wanted_.state().roles)
            plan_role(role);
        for (const User& user : wanted_.state().users)
            if (const Result<void> planned = plan_user(user); !planned) return planned.error();
        plan_deletions();
        if (wanted_.state().is_enabled && !present_.state().is_enabled) changes_.push_back({.kind = enable});
        return std::move(changes_);
    }

  private:
    using enum AuthChangeKind;

    void plan_role(const Role& role) {
        const Role none, *found = present_.role(role.name);
        if (found == nullptr) changes_.push_back({.kind = add_role, .role = role.name});
        const Role& before = found != nullptr ? *found : none;
        for (const Permission& permission : before.permissions)
            if (!contains(role.permissions, permission))
                changes_.push_back({.kind = revoke_permission, .role = role.name, .permission = permission});
        for (const Permission& permission : role.permissions)
            if (!contains(before.permissions, permission))
                changes_.push_back({.kind = grant_permission, .role = role.name, .permission = permission});
    }

    // kvbus shows no hashes, but each new password has a new salt.
    Result<void> plan_user(const User& user) {
        const User added{.password = user.password}, *found = present_.user(user.name);
        if (found == nullptr)
            changes_.push_back({.kind = add_user, .name = user.name, .password = user.password});
        const User& before = found != nullptr ? *found : added;
        if (before.password.salt != user.password.salt)
            changes_.push_back({.kind = set_password, .name = user.name, .password = user.password});
        for (const std::string& role : before.roles) {
            if (contains(user.roles, role)) continue;
            if (!before.keys.empty())
                return Error{Code::unsupported,
                             "etcd's user " + user.name + " would gain the role " + role +
                                 " of the kvbus user with that name; replace one of the two"};
            changes_.push_back({.kind = revoke_role, .name = user.name, .role = role});
        }
        for (const std::string& role : user.roles)
            if (!contains(before.roles, role))
                changes_.push_back({.kind = grant_role, .name = user.name, .role = role});
        return {};
    }

    void plan_deletions() {
        const std::vector<User>& users = present_.state().users;
        for (const User& user : users)
            if (user.keys.empty() && wanted_.user(user.name) == nullptr)
                changes_.push_back({.kind = delete_user, .name = user.name});
        for (const Role& role : present_.state().roles) {
            const auto keeps_it = [&](const User& user) {
                return !user.keys.empty() && contains(user.roles, role.name);
            };
            if (wanted_.role(role.name) == nullptr && std::ranges::none_of(users, keeps_it))
                changes_.push_back({.kind = delete_role, .role = role.name});
        }
    }

    machine::Auth present_, wanted_;
    std::vector<AuthChange> changes_;
};

}  // namespace

Result<std::vector<AuthChange>> changes_between(const AuthState& present, const AuthState& wanted) {
    return UsersPlan(present, wanted).make();
}

Result<std::vector<AuthChange>> plan_users(Target& target, const AuthState& wanted) {
    const Result<AuthResult> present = target.client().auth();
    if (present) return changes_between(present->state, wanted);
    if (present.error().code != Code::unauthenticated) return as_kvbus_error(present.error());
    if (wanted.revision == 0) return std::vector<AuthChange>{};
    return Error{Code::unsupported,
                 "etcd has users or roles, which need kvbus-etcd, or members with key files and --keys"};
}

Result<void> copy_users(Target& target, const AuthState& wanted) {
    const Result<std::vector<AuthChange>> changes = plan_users(target, wanted);
    if (!changes) return changes.error();
    Progress progress("changes of users and roles made");
    for (std::size_t made = 0; made < changes->size(); ++made) {
        progress.at(made, changes->size());
        if (Result<void> uninterrupted = check_interruption(); !uninterrupted) return uninterrupted;
        if (const Result<Done> done = target.client().change_auth((*changes)[made]); !done)
            return as_kvbus_error(done.error());
    }
    return {};
}

}  // namespace kvbus::migration
