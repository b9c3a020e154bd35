#include "machine/users/management_rules.h"

#include <algorithm>
#include <string>

#include "base/mutant.h"

namespace kvbus::machine {
namespace {

Result<void> check_user_root(const Auth& auth, const AuthChange& change) {
    using enum AuthChangeKind;
    const User* root = auth.user(root_role);
    if (change.kind == enable && root == nullptr)
        return Error{Code::name_not_found,
                     "authentication needs the user root; run 'kvctl user add root' and 'kvctl user "
                     "grant-role root root' first"};
    if (change.kind == enable && std::ranges::count(root->roles, root_role) == 0)
        return Error{Code::name_not_found,
                     "the user root lacks the role root; run 'kvctl user grant-role root root' first"};
    const bool demotes =
        change.kind == delete_user || (change.kind == revoke_role && change.role == root_role);
    if (!demotes || change.name != root_role || root == nullptr || !auth.state().is_enabled ||
        mutated(Mutant::root_may_be_deleted))
        return {};
    return Error{Code::still_needed,
                 "the user root and its role root are needed while authentication is on; run 'kvctl auth "
                 "disable' first"};
}

bool has_standard_cost(const PasswordHash& password) {
    return password.salt.empty() ||
           (password.memory_kib == password_memory_kib && password.passes == password_passes);
}

}  // namespace

Result<void> check_management_rules(const Auth& auth, const ChangeAuth& command, CredentialId by) {
    if (command.is_anonymous && auth.state().is_enabled && !mutated(Mutant::anonymous_change_after_enable))
        return Error{Code::permission_denied,
                     "a client without a user may not change users while authentication is on; log in"};
    const Principal* who = auth.find(by);
    if (who != nullptr && !who->is_root && !has_standard_cost(command.change->password))
        return Error{Code::permission_denied, "user " + std::string(who->name) +
                                                  " may not choose the cost of a password's hash; set the "
                                                  "password with 'kvctl user passwd'"};
    const bool needs_user_root = auth.state().cluster_keys.empty() || command.is_from_gateway;
    return needs_user_root ? check_user_root(auth, *command.change) : Result<void>{};
}

}  // namespace kvbus::machine
