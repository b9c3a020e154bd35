// The service Auth, on the users and roles of kvbus. The nodes decide who may change them; what is checked
// here only chooses among etcd's errors.
#include "wire/auth.h"

#include <algorithm>
#include <functional>
#include <set>

#include <openssl/evp.h>

#include <kvbus/password.h>

#include "bolt/etcd/passwords.h"
#include "bolt/etcd/users.h"
#include "client/extensions.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "machine/auth.h"

namespace kvbus::etcd {
namespace {

using Kind = AuthChangeKind;

using bolt::permission_of, bolt::root_was_added;

// The users and roles as the caller sees them, and the client through which it changes them.
struct Administration {
    Client& client;
    Gateway& gateway;
    AuthResult auth;

    [[nodiscard]] const User* user(std::string_view name) const {
        const auto found = std::ranges::find(auth.state.users, name, &User::name);
        return found == auth.state.users.end() ? nullptr : &*found;
    }
    [[nodiscard]] const Role* role(std::string_view name) const {
        const auto found = std::ranges::find(auth.state.roles, name, &Role::name);
        return found == auth.state.roles.end() ? nullptr : &*found;
    }
    [[nodiscard]] bool has_role(std::string_view name) const {
        return role(name) != nullptr || name == root_role || name == gateway_role;
    }
    // A caller other than root sees only some users and roles, and must not learn whether others exist.
    [[nodiscard]] Status unless_hidden(const KnownError& absence) const {
        return client::is_of_root(auth) ? absence : errors::denied;
    }

    [[nodiscard]] OrStatus<pb::Done> change(const AuthChange& change) const {
        const Result<Done> done = client.change_auth(change);
        if (!done && done.error().code == Code::name_exists)
            return change.kind == Kind::add_user ? errors::user_exists : errors::role_exists;
        if (!done && change.kind == Kind::enable && done.error().code == Code::name_not_found)
            return user(root_role) == nullptr ? errors::no_root : errors::root_without_role;
        if (!done && change.name == root_role && done.error().code == Code::still_needed &&
            auth.state.is_enabled)
            return errors::invalid_management;
        if (!done) return status_of(done.error());
        ++gateway.shared.user_changes;
        return pb::Done{};
    }
};

// While authentication is off etcd lets everybody administer. Here that takes root-key. Such a change is
// marked as anonymous, so that the state machine refuses it if authentication is on by then.
template <class Reply>
OrStatus<Reply> administer(const Caller& caller,
                           const std::function<OrStatus<Reply>(const Administration&)>& act) {
    Gateway& gateway = caller.gateway;
    if (!gateway.options.has_users())
        return Status{GrpcCode::failed_precondition,
                      "a cluster without keys has no users; 'kvctl keys create --from-cluster' makes some"};
    if (gateway.root) {
        Result<AuthResult> auth = gateway.root->auth();
        if (!auth) return status_of(auth.error());
        client::Identity as_root = caller.identity;
        as_root.token.clear();
        as_root.is_by_certificate = false;
        as_root.is_anonymous = true;
        if (!auth->state.is_enabled)
            return act({*client::acting_as(*gateway.root, as_root, caller.scope), gateway, std::move(*auth)});
        if (caller.is_anonymous) return errors::denied;
    }
    Result<AuthResult> auth = caller.client.auth();
    if (!auth) return status_of(auth.error());
    if (caller.is_anonymous && auth->state.is_enabled) return errors::denied;
    if (caller.is_anonymous)
        return Status{
            GrpcCode::permission_denied,
            "while authentication is off, use 'kvctl user' and 'kvctl auth', or give etcd's API a root-key"};
    return act({caller.client, gateway, std::move(*auth)});
}

// Refuses changes that would stop a kvetcd, and so lock out all of its clients.
std::optional<Status> refusal_for_gateways(const Administration& users, const User& user,
                                           const AuthChange& change) {
    const auto takes = [&](std::string_view role) {
        return change.kind == Kind::delete_user || (change.kind == Kind::revoke_role && change.role == role);
    };
    const bool is_gateway = std::ranges::count(user.roles, gateway_role) > 0 && !user.keys.empty();
    bool is_harmful =
        is_gateway && (takes(gateway_role) || (change.kind == Kind::grant_role && change.role == root_role));
    if (users.gateway.root && takes(root_role)) {
        const Result<AuthResult> root = users.gateway.root->auth();
        is_harmful = is_harmful || (root && root->caller == user.name);
    }
    if (!is_harmful) return std::nullopt;
    return Status{GrpcCode::failed_precondition,
                  "etcd's API itself connects as user " + user.name +
                      ", so this change would lock out its clients; if that is intended, use 'kvctl user'"};
}

OrStatus<pb::Done> change_user(const Caller& caller, const AuthChange& change) {
    return administer<pb::Done>(caller, [&](const Administration& users) -> OrStatus<pb::Done> {
        const User* user = users.user(change.name);
        if (user == nullptr) return users.unless_hidden(errors::user_not_found);
        // The state machine keeps root, and has etcd's error for that.
        const bool is_kept = user->name == root_role && users.auth.state.is_enabled;
        if (const auto refusal = is_kept ? std::nullopt : refusal_for_gateways(users, *user, change))
            return *refusal;
        if (change.kind == Kind::set_password && user->password_id && !wire::has_password(*user))
            return errors::no_password_user;
        if (change.kind == Kind::grant_role && !users.has_role(change.role))
            return users.unless_hidden(errors::role_not_found);
        if (change.kind == Kind::revoke_role && std::ranges::count(user->roles, change.role) == 0)
            return errors::role_not_granted;
        return users.change(change);
    });
}

Result<PasswordHash> hash_in_base64(const std::string& encoded) {
    std::string text(encoded.size(), '\0');
    const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                                     reinterpret_cast<const unsigned char*>(encoded.data()),
                                     static_cast<int>(encoded.size()));
    const auto hash = size > 0 ? bolt::parse_password_hash(text.substr(0, text.find('\0'))) : std::nullopt;
    if (hash && machine::is_bcrypt(*hash)) return *hash;
    return Error{Code::invalid_argument,
                 "hashedPassword: must be a bcrypt hash in base64, with a cost of at most " +
                     std::to_string(wire::bcrypt_cost_max) + "; or send the password"};
}

// Nobody can log in with an empty password, so it is stored as no password.
Result<PasswordHash> hash_of_password(const auto& request) {
    if (!request.hashedpassword().empty()) return hash_in_base64(request.hashedpassword());
    if (request.password().empty()) return PasswordHash{};
    return hash_password(request.password());
}

}  // namespace

OrStatus<pb::AuthStatusReply> auth_status(const Caller& caller, const pb::Empty& /*request*/) {
    pb::AuthStatusReply reply;
    if (!caller.gateway.options.has_users()) return reply;
    const Result<AuthResult> auth = caller.gateway.client.auth();
    if (!auth) return status_of(auth.error());
    reply.set_enabled(auth->state.is_enabled);
    reply.set_authrevision(auth->state.revision);
    return reply;
}

OrStatus<pb::Done> enable_auth(const Caller& caller, const pb::Empty& /*request*/) {
    return administer<pb::Done>(
        caller, [](const Administration& users) { return users.change({.kind = Kind::enable}); });
}

OrStatus<pb::Done> disable_auth(const Caller& caller, const pb::Empty& /*request*/) {
    return administer<pb::Done>(
        caller, [](const Administration& users) { return users.change({.kind = Kind::disable}); });
}

// --- users -------------------------------------------------------------------------------------------------

OrStatus<pb::Done> add_user(const Caller& caller, const pb::User& request) {
    if (request.name().empty()) return errors::no_user_name;
    return administer<pb::Done>(caller, [&](const Administration& users) -> OrStatus<pb::Done> {
        const Result<PasswordHash> password =
            request.options().no_password() ? wire::locked_password() : hash_of_password(request);
        if (!password) return status_of(password.error());
        return users.change({.kind = Kind::add_user, .name = request.name(), .password = *password});
    });
}

OrStatus<pb::RolesReply> get_user(const Caller& caller, const pb::User& request) {
    return administer<pb::RolesReply>(caller, [&](const Administration& users) -> OrStatus<pb::RolesReply> {
        const User* user = users.user(request.name());
        if (user == nullptr) return users.unless_hidden(errors::user_not_found);
        pb::RolesReply reply;
        reply.mutable_roles()->Add(user->roles.begin(), user->roles.end());
        return reply;
    });
}

OrStatus<pb::UsersReply> list_users(const Caller& caller, const pb::Empty& /*request*/) {
    return administer<pb::UsersReply>(caller, [](const Administration& users) -> OrStatus<pb::UsersReply> {
        if (!client::is_of_root(users.auth)) return errors::denied;
        pb::UsersReply reply;
        for (const User& user : users.auth.state.users)
            reply.add_users(user.name);
        return reply;
    });
}

OrStatus<pb::Done> delete_user(const Caller& caller, const pb::User& request) {
    return change_user(caller, {.kind = Kind::delete_user, .name = request.name()});
}

OrStatus<pb::Done> change_password(const Caller& caller, const pb::PasswordChange& request) {
    const Result<PasswordHash> password = hash_of_password(request);
    if (!password) return status_of(password.error());
    return change_user(caller, {.kind = Kind::set_password, .name = request.name(), .password = *password});
}

OrStatus<pb::Done> grant_role(const Caller& caller, const pb::GrantRole& request) {
    return change_user(caller, {.kind = Kind::grant_role, .name = request.user(), .role = request.role()});
}

OrStatus<pb::Done> revoke_role(const Caller& caller, const pb::RevokeRole& request) {
    return change_user(caller, {.kind = Kind::revoke_role, .name = request.name(), .role = request.role()});
}

// --- roles -------------------------------------------------------------------------------------------------

OrStatus<pb::Done> add_role(const Caller& caller, const pb::NamedRole& request) {
    if (request.name().empty()) return errors::no_role_name;
    if (request.name() == gateway_role)
        return Status{
            GrpcCode::invalid_argument,
            "the role gateway is built into kvbus, and lets its users act as others; choose another name"};
    return administer<pb::Done>(caller, [&](const Administration& users) -> OrStatus<pb::Done> {
        const std::string name(request.name() == root_role ? root_was_added : request.name());
        return users.change({.kind = Kind::add_role, .role = name});
    });
}

OrStatus<pb::PermissionsReply> get_role(const Caller& caller, const pb::RoleRange& request) {
    return administer<pb::PermissionsReply>(
        caller, [&](const Administration& users) -> OrStatus<pb::PermissionsReply> {
            pb::PermissionsReply reply;
            const Role* role = users.role(request.role());
            if (role == nullptr && client::is_of_root(users.auth) && users.has_role(request.role()))
                return reply;
            if (role == nullptr) return users.unless_hidden(errors::role_not_found);
            for (const Permission& permission : role->permissions)
                *reply.add_perm() = message_of(permission);
            return reply;
        });
}

OrStatus<pb::RolesReply> list_roles(const Caller& caller, const pb::Empty& /*request*/) {
    return administer<pb::RolesReply>(caller, [](const Administration& users) -> OrStatus<pb::RolesReply> {
        if (!client::is_of_root(users.auth)) return errors::denied;
        std::set<std::string> names{std::string(root_role), std::string(gateway_role)};
        for (const Role& role : users.auth.state.roles)
            if (role.name != root_was_added) names.insert(role.name);
        pb::RolesReply reply;
        reply.mutable_roles()->Add(names.begin(), names.end());
        return reply;
    });
}

// etcd takes a role from its users when it is deleted.
OrStatus<pb::Done> delete_role(const Caller& caller, const pb::RoleRange& request) {
    return administer<pb::Done>(caller, [&](const Administration& users) -> OrStatus<pb::Done> {
        if (!users.has_role(request.role())) return users.unless_hidden(errors::role_not_found);
        if (users.role(request.role()) == nullptr) return errors::invalid_management;
        for (const User& user : users.auth.state.users) {
            if (std::ranges::count(user.roles, request.role()) == 0) continue;
            auto revoked =
                users.change({.kind = Kind::revoke_role, .name = user.name, .role = request.role()});
            if (std::holds_alternative<Status>(revoked)) return revoked;
        }
        return users.change({.kind = Kind::delete_role, .role = request.role()});
    });
}

OrStatus<pb::Done> grant_permission(const Caller& caller, const pb::NamedRole& request) {
    const pb::Permission& given = request.perm();
    if (!pb::Permission::Type_IsValid(given.permtype())) return errors::invalid_management;
    return administer<pb::Done>(caller, [&](const Administration& users) -> OrStatus<pb::Done> {
        if (request.name() == root_role && client::is_of_root(users.auth))
            return pb::Done{};  // The role root has all permissions.
        if (!users.has_role(request.name())) return users.unless_hidden(errors::role_not_found);
        return users.change({.kind = Kind::grant_permission,
                             .role = request.name(),
                             .permission = permission_of(given.key(), given.range_end(),
                                                         static_cast<Access>(given.permtype() + 1))});
    });
}

OrStatus<pb::Done> revoke_permission(const Caller& caller, const pb::RoleRange& request) {
    return administer<pb::Done>(caller, [&](const Administration& users) -> OrStatus<pb::Done> {
        if (!users.has_role(request.role())) return users.unless_hidden(errors::role_not_found);
        const Permission named = permission_of(request.key(), request.range_end());
        const auto is_named = [&](const Permission& each) {
            return each.key == named.key && each.range_end == named.range_end;
        };
        const Role* role = users.role(request.role());
        if (role == nullptr || std::ranges::none_of(role->permissions, is_named))
            return errors::permission_not_granted;
        return users.change({.kind = Kind::revoke_permission, .role = request.role(), .permission = named});
    });
}

}  // namespace kvbus::etcd
