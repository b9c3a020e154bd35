// user add, delete, get, list, passwd, grant-role, revoke-role, add-key, remove-key.
#include <algorithm>
#include <filesystem>
#include <optional>

#include <CLI/CLI.hpp>
#include <unistd.h>

#include <kvbus/password.h>

#include "base/text.h"
#include "client/extensions.h"
#include "client/key_files.h"
#include "kvctl/add_command.h"
#include "kvctl/auth/auth_support.h"
#include "kvctl/auth/credentials.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/output.h"
#include "wire/auth.h"

namespace kvbus::kvctl {
namespace {

struct UserFlags {
    std::string name;
    std::string other;  // a role, or a key
    std::optional<std::string> password;
    std::string public_key;
    std::string dir;
    bool is_interactive = true;
    bool asks_for_password = false;
    bool no_password = false;
    bool no_key = false;
    bool detail = false;
};

void add_user_name(CLI::App& app, UserFlags& flags) {
    add_required(app, "USER", flags.name, "The user's name");
}

Result<User> user_named(const AuthResult& auth, const std::string& name) {
    const auto found = std::ranges::find(auth.state.users, name, &User::name);
    if (found != auth.state.users.end()) return *found;
    if (!client::is_of_root(auth))
        return Error{Code::permission_denied,
                     "user " + auth.caller + " may see only itself; that takes the role root"};
    return Error{Code::name_not_found,
                 "there is no user " + name + "; 'kvctl user list' shows which there are"};
}

// --- keys and passwords ------------------------------------------------------------------------------------

void add_key_flags(CLI::App& app, UserFlags& flags) {
    add_optional(app, "--dir", flags.dir, "Where the key file is written (default: here)");
    add_optional(app, "--public-key", flags.public_key,
                 "Register an existing CURVE public key; no file is written");
}

// Returns alice.key, or alice-2.key if that file exists.
std::string free_key_path(const std::string& dir, std::string name) {
    std::ranges::replace(name, '/', '_');
    std::error_code ignored;
    for (int number = 1;; ++number) {
        const auto path =
            std::filesystem::path(dir) / (name + (number == 1 ? "" : "-" + std::to_string(number)) + ".key");
        if (!std::filesystem::exists(path, ignored)) return path;
    }
}

Finish change_with_key(const Globals& globals, AuthChange change, const UserFlags& flags,
                       const std::string& sentence) {
    change.public_key = flags.public_key;
    if ((!flags.public_key.empty() || flags.no_key) && !flags.dir.empty())
        write_warning("--dir has no effect, since no key file is written");
    if (!flags.public_key.empty() || flags.no_key) return change_auth(globals, change, sentence);
    const Result<AuthResult> auth = connect(globals).auth();
    if (!auth) return fail(auth.error());
    const Result<wire::KeyFile> cluster = cluster_part_of_key_files(globals, auth->state);
    if (!cluster) return fail(cluster.error());
    const wire::KeyFile file = client::make_key_file(change.name, *cluster);
    const std::string path = free_key_path(flags.dir, change.name);
    change.public_key = file.public_key;
    return change_auth(globals, change,
                       sentence + "\nWrote " + path + ": hand it to its owner, for kvctl --keys",
                       {key_file_at(path, file)});
}

Result<PasswordHash> new_password(const Globals& globals, const UserFlags& flags) {
    if (flags.password) return hash_password(*flags.password);
    const auto typed = read_password(globals, "Password of " + flags.name + ": ", flags.is_interactive);
    if (!typed) return typed.error();
    if (!flags.is_interactive || isatty(STDIN_FILENO) == 0) return hash_password(*typed);
    const auto again = read_password(globals, "Type the password of " + flags.name + " again: ", true);
    if (!again) return again.error();
    if (*again != *typed) return Error{Code::invalid_argument, "the two passwords differ; nothing was done"};
    return hash_password(*typed);
}

void add_interactive(CLI::App& app, UserFlags& flags) {
    add_switch(app, "--interactive", flags.is_interactive,
               "With --interactive=false the password is a line on stdin");
}

void add_user_add_flags(CLI::App& app, UserFlags& flags) {
    add_required(app, "USER", flags.name, "The user's name, or NAME:PASSWORD");
    add_optional(app, "--new-user-password", flags.password,
                 "The password (default: none; at a client URL, a terminal is asked)");
    add_interactive(app, flags);
    app.get_option("--interactive")->each([&flags](const std::string&) { flags.asks_for_password = true; });
    add_switch(app, "--no-password", flags.no_password,
               "Do not ask for a password; a colon is then part of the name");
    add_switch(app, "--no-key", flags.no_key,
               "Create no key file; the user logs in by password or through a gateway");
    add_key_flags(app, flags);
}

Finish add_user(const Globals& globals, const UserFlags& given) {
    UserFlags flags = given;
    if (!check_uses_key_files(globals)) flags.no_key = true;
    if (const auto colon = given.name.find(':');
        colon != std::string::npos && !given.no_password && !given.password) {
        flags.name = given.name.substr(0, colon);
        flags.password = given.name.substr(colon + 1);
    }
    AuthChange change{.kind = AuthChangeKind::add_user, .name = flags.name};
    if (flags.no_password && flags.password)
        return fail(exit_arguments, "--no-password, and a password; choose one");
    // Without a key file, a user needs a password or a certificate. etcdctl asks too.
    if (globals.is_at_etcd_port() && isatty(STDIN_FILENO) != 0) flags.asks_for_password = true;
    if (!flags.no_password && (flags.password || flags.asks_for_password)) {
        const Result<PasswordHash> password = new_password(globals, flags);
        if (!password) return fail(password.error());
        change.password = *password;
    } else if (globals.is_at_etcd_port() && !flags.no_password && flags.name == root_role) {
        write_warning(
            "root gets no password, so only a client certificate can name it; 'kvctl user passwd root' sets "
            "one");
    }
    return change_with_key(globals, change, flags, "User " + flags.name + " created");
}

void add_passwd_flags(CLI::App& app, UserFlags& flags) {
    add_user_name(app, flags);
    add_interactive(app, flags);
    add_switch(app, "--no-password", flags.no_password, "Remove the password");
}

Finish set_password(const Globals& globals, const UserFlags& flags) {
    const Result<PasswordHash> password = flags.no_password ? PasswordHash{} : new_password(globals, flags);
    if (!password) return fail(password.error());
    return change_auth(globals,
                       {.kind = AuthChangeKind::set_password, .name = flags.name, .password = *password},
                       "Password updated");
}

void add_add_key_flags(CLI::App& app, UserFlags& flags) {
    add_user_name(app, flags);
    add_key_flags(app, flags);
}

Finish add_user_key(const Globals& globals, const UserFlags& flags) {
    return change_with_key(globals, {.kind = AuthChangeKind::add_key, .name = flags.name}, flags,
                           "User " + flags.name + " has one more key");
}

void add_remove_key_flags(CLI::App& app, UserFlags& flags) {
    add_user_name(app, flags);
    add_required(app, "KEY", flags.other,
                 "The credential's number or public key, as \"user get\" shows them, or its file");
}

Finish remove_user_key(const Globals& globals, const UserFlags& flags) {
    const Result<AuthResult> auth = connect(globals).auth();
    if (!auth) return fail(auth.error());
    const Result<User> user = user_named(*auth, flags.name);
    if (!user) return fail(user.error());
    const Result<wire::KeyFile> file = client::read_key_file(flags.other);
    const auto key = std::ranges::find_if(user->keys, [&](const PublicKey& each) {
        return std::to_string(each.id.value) == flags.other ||
               each.key == (file ? file->public_key : flags.other);
    });
    if (key == user->keys.end())
        return fail(exit_server, "user " + flags.name + " has no key " + flags.other + "; 'kvctl user get " +
                                     flags.name + "' shows their numbers");
    return change_auth(globals,
                       {.kind = AuthChangeKind::remove_key, .name = flags.name, .public_key = key->key},
                       "Key " + std::to_string(key->id.value) + " of user " + flags.name + " removed");
}

// --- users and their roles ---------------------------------------------------------------------------------

Finish delete_user(const Globals& globals, const UserFlags& flags) {
    return change_auth(globals, {.kind = AuthChangeKind::delete_user, .name = flags.name},
                       "User " + flags.name + " deleted");
}

void add_user_and_role(CLI::App& app, UserFlags& flags) {
    add_user_name(app, flags);
    add_required(app, "ROLE", flags.other, "The role's name; root and gateway are built in");
}

Finish grant_role(const Globals& globals, const UserFlags& flags) {
    return change_auth(globals, {.kind = AuthChangeKind::grant_role, .name = flags.name, .role = flags.other},
                       "Role " + flags.other + " is granted to user " + flags.name);
}

Finish revoke_role(const Globals& globals, const UserFlags& flags) {
    return change_auth(globals,
                       {.kind = AuthChangeKind::revoke_role, .name = flags.name, .role = flags.other},
                       "Role " + flags.other + " is revoked from user " + flags.name);
}

Listing listing_of_users(const Header& header, const std::vector<User>& users) {
    Listing listing = listing_of(header, {"USER", "ROLES", "KEYS", "PASSWORD"});
    for (const User& user : users)
        listing.table.add_row({printable(user.name), printable(joined_by(user.roles, ", ")),
                               std::to_string(user.keys.size()), wire::has_password(user) ? "yes" : "no"});
    return listing;
}

void add_user_get_flags(CLI::App& app, UserFlags& flags) {
    add_user_name(app, flags);
    add_switch(app, "--detail", flags.detail, "Also the permissions of its roles");
}

Finish get_user(const Globals& globals, const UserFlags& flags) {
    const Result<AuthResult> auth = connect(globals).auth();
    if (!auth) return fail(auth.error());
    const Result<User> user = user_named(*auth, flags.name);
    if (!user) return fail(user.error());
    Listing listing = listing_of_users(auth->header, {*user});
    listing.simple = "User: " + printable(user->name) + "\nRoles:";
    for (const std::string& role : user->roles)
        listing.simple += " " + printable(role);
    listing.simple += wire::has_password(*user) ? "\nPassword: yes\n" : "\n";
    for (const PublicKey& key : user->keys)
        listing.simple += "Key " + std::to_string(key.id.value) + ": " + key.key + "\n";
    for (const Role& role : auth->state.roles)
        if (flags.detail && std::ranges::binary_search(user->roles, role.name))
            listing.simple += "\n" + role_text(role);
    const auto key_json = [](const PublicKey& key) {
        return JsonObject().add("id", key.id.value).add("key", key.key).text();
    };
    listing.json.add_raw("roles", json_array(user->roles, json_string));
    listing.json.add_raw("keys", json_array(user->keys, key_json));
    listing.json.add_raw("has_password", wire::has_password(*user) ? "true" : "false");
    return print_listing(globals, listing);
}

Finish list_users(const Globals& globals) {
    const Result<AuthResult> auth = connect(globals).auth();
    if (!auth) return fail(auth.error());
    Listing listing = listing_of_users(auth->header, auth->state.users);
    for (const User& user : auth->state.users)
        listing.simple += printable(user.name) + "\n";
    listing.json.add_raw(
        "users", json_array(auth->state.users, [](const User& user) { return json_string(user.name); }));
    return print_listing(globals, listing);
}

}  // namespace

void add_user_commands(CLI::App& app, Command& chosen) {
    CLI::App& group =
        add_group(app, "user", "Manages users and their credentials", "Example: kvctl user add alice");
    add_command(
        group, chosen,
        {"add", "Adds a user, and writes its key file",
         "A new user has no access to data until a role is granted.\n\nExample: kvctl user add alice"},
        add_user_add_flags, add_user);
    add_command(group, chosen,
                {"delete", "Deletes a user, with immediate effect on open connections",
                 "Example: kvctl user delete alice"},
                add_user_name, delete_user);
    add_command(group, chosen,
                {"get", "Shows a user's roles and credentials", "Example: kvctl user get alice --detail"},
                add_user_get_flags, get_user);
    add_command(
        group, chosen,
        {"list", "Lists the users; without the role root, only oneself", "Example: kvctl user list -w table"},
        list_users);
    add_command(group, chosen,
                {"passwd", "Sets a user's password, and invalidates the user's tokens",
                 "Example: kvctl user passwd alice"},
                add_passwd_flags, set_password);
    add_command(group, chosen,
                {"grant-role", "Grants a role to a user", "Example: kvctl user grant-role alice app"},
                add_user_and_role, grant_role);
    add_command(group, chosen,
                {"revoke-role", "Revokes a role from a user", "Example: kvctl user revoke-role alice app"},
                add_user_and_role, revoke_role);
    add_command(group, chosen,
                {"add-key", "Adds a credential to a user, and writes the key file",
                 "To rotate a credential, add a new one, distribute it, and remove the old one.\n\nExample: "
                 "kvctl user add-key alice"},
                add_add_key_flags, add_user_key);
    add_command(group, chosen,
                {"remove-key", "Revokes a user's credential, and closes its connections",
                 "Example: kvctl user remove-key alice alice.key"},
                add_remove_key_flags, remove_user_key);
}

}  // namespace kvbus::kvctl
