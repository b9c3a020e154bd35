// role add, delete, get, list, grant-permission, revoke-permission; auth enable, disable, status.
#include <algorithm>

#include "base/text.h"
#include "client/extensions.h"
#include "kvctl/add_command.h"
#include "kvctl/auth/auth_support.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/key_range.h"
#include "wire/auth.h"

namespace kvbus::kvctl {
namespace {

struct RoleFlags {
    std::string name;
    std::string access;
    KeyArguments keys;
};

void add_role_name(CLI::App& app, RoleFlags& flags) {
    add_required(app, "ROLE", flags.name, "The role's name");
}

void add_permitted_keys(CLI::App& app, RoleFlags& flags) {
    add_required(app, "KEY", flags.keys.key, "The key, or the first of a range");
    add_optional(app, "END", flags.keys.range_end, "The exclusive end of the range");
    add_switch(app, "--prefix", flags.keys.prefix, "All keys that begin with KEY");
    add_switch(app, "--from-key", flags.keys.from_key, "All keys from KEY on");
}

void add_grant_permission_flags(CLI::App& app, RoleFlags& flags) {
    add_role_name(app, flags);
    add_required(app, "ACCESS", flags.access, "read, write or readwrite");
    add_permitted_keys(app, flags);
}

void add_revoke_permission_flags(CLI::App& app, RoleFlags& flags) {
    add_role_name(app, flags);
    add_permitted_keys(app, flags);
}

Finish add_role(const Globals& globals, const RoleFlags& flags) {
    return change_auth(globals, {.kind = AuthChangeKind::add_role, .role = flags.name},
                       "Role " + flags.name + " created");
}

Finish delete_role(const Globals& globals, const RoleFlags& flags) {
    return change_auth(globals, {.kind = AuthChangeKind::delete_role, .role = flags.name},
                       "Role " + flags.name + " deleted");
}

Finish change_permission(const Globals& globals, const RoleFlags& flags, AuthChangeKind kind, Access access) {
    if (flags.keys.names_nothing()) return fail(exit_arguments, std::string(empty_key));
    const Result<KeyRange> range = key_range(flags.keys);
    if (!range) return fail_on_argument(range.error());
    return change_auth(
        globals, {.kind = kind, .role = flags.name, .permission = {access, range->key, range->range_end}},
        "Role " + flags.name + " updated");
}

Finish grant_permission(const Globals& globals, const RoleFlags& flags) {
    const std::string word = lower_case(flags.access);
    for (const Access access : {Access::read, Access::write, Access::read_write})
        if (word == wire::name_of(access))
            return change_permission(globals, flags, AuthChangeKind::grant_permission, access);
    return fail(exit_arguments, "ACCESS: \"" + flags.access + "\" is not read, write or readwrite");
}

Finish revoke_permission(const Globals& globals, const RoleFlags& flags) {
    return change_permission(globals, flags, AuthChangeKind::revoke_permission, Access::read);
}

// The result includes the built-in roles.
std::vector<Role> all_roles(const AuthState& state) {
    std::vector<Role> roles = state.roles;
    const std::string lowest(1, '\0');
    roles.push_back({std::string(root_role), {{Access::read_write, lowest, lowest}}});
    roles.push_back({std::string(gateway_role)});
    std::ranges::sort(roles, {}, &Role::name);
    return roles;
}

Listing listing_of_roles(const Header& header, const std::vector<Role>& roles) {
    Listing listing = listing_of(header, {"ROLE", "ACCESS", "KEY", "RANGE END"});
    for (const Role& role : roles) {
        if (role.permissions.empty()) listing.table.add_row({printable(role.name), "", "", ""});
        for (const Permission& each : role.permissions)
            listing.table.add_row({printable(role.name), std::string(wire::name_of(each.access)),
                                   printable(each.key), printable(each.range_end)});
    }
    return listing;
}

Finish get_role(const Globals& globals, const RoleFlags& flags) {
    const Result<AuthResult> auth = connect(globals).auth();
    if (!auth) return fail(auth.error());
    const std::vector<Role> roles = all_roles(auth->state);
    const auto role = std::ranges::find(roles, flags.name, &Role::name);
    if (role == roles.end())
        return fail(exit_server, "there is no role " + flags.name + " that " + auth->caller +
                                     " may see; 'kvctl role list' shows which there are");
    Listing listing = listing_of_roles(auth->header, {*role});
    listing.simple = role_text(*role);
    const auto as_etcd = [&](const Permission& each) {
        JsonObject object;
        object.add("permType", static_cast<std::uint64_t>(each.access) - 1);
        return object.add_bytes("key", each.key, globals.print.text)
            .add_bytes("range_end", each.range_end, globals.print.text)
            .text();
    };
    listing.json.add_raw("perm", json_array(role->permissions, as_etcd));
    return print_listing(globals, listing);
}

Finish list_roles(const Globals& globals) {
    const Result<AuthResult> auth = connect(globals).auth();
    if (!auth) return fail(auth.error());
    const std::vector<Role> roles = all_roles(auth->state);
    Listing listing = listing_of_roles(auth->header, roles);
    for (const Role& role : roles)
        listing.simple += printable(role.name) + "\n";
    listing.json.add_raw("roles", json_array(roles, [](const Role& role) { return json_string(role.name); }));
    return print_listing(globals, listing);
}

Finish enable_auth(const Globals& globals) {
    return change_auth(globals, {.kind = AuthChangeKind::enable}, "Authentication Enabled");
}

Finish disable_auth(const Globals& globals) {
    return change_auth(globals, {.kind = AuthChangeKind::disable}, "Authentication Disabled");
}

Finish auth_status(const Globals& globals) {
    Result<AuthResult> auth = connect(globals).auth();
    if (!auth && auth.error().code == Code::permission_denied && globals.is_at_etcd_port())
        auth = client::auth(connect(globals), {.etcd_method = "Auth/AuthStatus"});
    if (!auth) return fail(auth.error());
    const std::string enabled = auth->state.is_enabled ? "true" : "false",
                      revision = std::to_string(auth->state.revision);
    Listing listing = listing_of(auth->header, {"ENABLED", "AUTH REVISION", "USER"});
    listing.simple = "Authentication Status: " + enabled + "\nAuthRevision: " + revision +
                     "\nUser: " + printable(auth->caller) + "\n";
    listing.table.add_row({enabled, revision, printable(auth->caller)});
    listing.json.add_raw("enabled", enabled).add_raw("authRevision", revision).add("user", auth->caller);
    return print_listing(globals, listing);
}

}  // namespace

void add_role_commands(CLI::App& app, Command& chosen) {
    CLI::App& group = add_group(app, "role", "Manages RBAC roles and permissions",
                                "Example: kvctl role grant-permission app readwrite app/ --prefix");
    add_command(group, chosen, {"add", "Adds a role without permissions", "Example: kvctl role add app"},
                add_role_name, add_role);
    add_command(group, chosen,
                {"delete", "Deletes a role that no user has", "Example: kvctl role delete app"},
                add_role_name, delete_role);
    add_command(group, chosen, {"get", "Shows a role's permissions", "Example: kvctl role get app"},
                add_role_name, get_role);
    add_command(
        group, chosen,
        {"list", "Lists the roles; without the role root, one's own", "Example: kvctl role list -w table"},
        list_roles);
    add_command(group, chosen,
                {"grant-permission", "Lets a role read or write a key, a range or a prefix",
                 "Example: kvctl role grant-permission app readwrite app/ --prefix"},
                add_grant_permission_flags, grant_permission);
    add_command(group, chosen,
                {"revoke-permission", "Revokes a permission; give the same range as in the grant",
                 "Watches and lock waits that needed the permission end immediately.\n\nExample: kvctl role "
                 "revoke-permission app "
                 "app/ --prefix"},
                add_revoke_permission_flags, revoke_permission);
}

void add_auth_commands(CLI::App& app, Command& chosen) {
    CLI::App& group = add_group(app, "auth", "Enables and disables RBAC", "Example: kvctl auth status");
    add_command(group, chosen, {"enable", "Enables RBAC, which is the default", "Example: kvctl auth enable"},
                enable_auth);
    add_command(group, chosen,
                {"disable", "Disables RBAC except for user management; clients still authenticate",
                 "Example: kvctl auth disable"},
                disable_auth);
    add_command(
        group, chosen,
        {"status", "Shows whether RBAC is enabled, and the current user", "Example: kvctl auth status"},
        auth_status);
}

}  // namespace kvbus::kvctl
