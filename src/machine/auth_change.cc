#include "machine/auth_change.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace kvbus::machine {
namespace {

bool is_built_in(std::string_view role) {
    return role == root_role || role == gateway_role;
}

bool has_role(const User& user, std::string_view role) {
    return std::ranges::find(user.roles, role) != user.roles.end();
}

bool has_root_with_key(const AuthState& state) {
    return std::ranges::any_of(
        state.users, [](const User& user) { return has_role(user, root_role) && !user.keys.empty(); });
}

template <class Named>
Named& insert_named(std::vector<Named>& sorted, Named item) {
    const auto place = std::ranges::lower_bound(sorted, item.name, {}, &Named::name);
    return *sorted.insert(place, std::move(item));
}

// The cluster's next key is in the same files as the next keys of the nodes.
void finish_renewal(AuthState& state) {
    const bool is_pending =
        std::ranges::any_of(state.nodes, [](const NodeKeys& node) { return node.keys.size() > 1; });
    if (!is_pending && state.cluster_keys.size() > 1) state.cluster_keys = {state.cluster_keys.back()};
}

// A node that has left loses its keys. One that has not joined yet keeps them.
void keep_members(AuthState& state, const auto& is_member) {
    std::erase_if(state.nodes, [&](const NodeKeys& node) { return node.has_joined && !is_member(node); });
    for (NodeKeys& node : state.nodes)
        node.has_joined = is_member(node);
}

Error no_such(std::string_view what, const std::string& name, std::string_view command) {
    return {Code::name_not_found, "there is no " + std::string(what) + " " + name + "; 'kvctl " +
                                      std::string(command) + " list' shows which there are"};
}

// A leader proposes its own changes again until it sees them applied.
Error done_already() {
    return {Code::name_exists, "that was done already"};
}

Error at_most(std::size_t count, const std::string& what) {
    return {Code::too_large, "at most " + std::to_string(count) + " " + what + "; remove one first"};
}

// A copy of the state, to which one change is made.
class AuthDraft {
  public:
    AuthDraft(const Auth& before, const AuthChange& change)
        : before_(before), change_(change), state_(before.state()) {}

    Result<AuthState> make() && {
        if (Result<void> made = dispatch(); !made) return made.error();
        finish_renewal(state_);
        ++state_.revision;
        return std::move(state_);
    }

  private:
    Result<void> dispatch() {
        using enum AuthChangeKind;
        switch (change_.kind) {
            case add_user:
                return create_user();
            case delete_user:
            case set_password:
            case grant_role:
            case revoke_role:
            case add_key:
            case remove_key:
                return change_user();
            case add_role:
                return create_role();
            case delete_role:
            case grant_permission:
            case revoke_permission:
                return change_role();
            case enable:
            case disable:
                return set_enabled(change_.kind == enable);
            case add_node:
                return invite_node();
            case remove_node:
            case renew_node:
            case retire_key:
                return change_node();
            case renew_cluster:
                return renew_all();
            case found:
                return adopt_key_file();
            case match_members:
                keep_members(state_, [&](const NodeKeys& node) {
                    return std::ranges::count(change_.nodes, node.name, &NamedKey::name) > 0;
                });
                return {};
        }
        return Error{Code::name_not_found, "no such kind of change"};
    }

    CredentialId next_id() { return state_.last_id = CredentialId{state_.last_id.value + 1}; }

    Result<void> append_key(std::vector<PublicKey>& keys, const std::string& key) {
        if (std::ranges::find(appended_, key) != appended_.end() || before_.credential_of(key))
            return Error{Code::name_exists,
                         "that public key is in use already; each user and node needs its own"};
        appended_.push_back(key);
        keys.push_back({next_id(), key});
        return {};
    }

    // --- users ---

    Result<void> create_user() {
        if (before_.user(change_.name) != nullptr)
            return Error{Code::name_exists, "user " + change_.name + " exists already"};
        User& user = insert_named(state_.users, {.id = next_id(), .name = change_.name});
        give_password(user);
        return change_.public_key.empty() ? Result<void>{} : append_key(user.keys, change_.public_key);
    }

    void give_password(User& user) {
        user.password = change_.password;
        user.password_id = user.password.salt.empty() ? CredentialId{} : next_id();
    }

    Result<void> change_user() {
        using enum AuthChangeKind;
        const auto user = std::ranges::find(state_.users, change_.name, &User::name);
        if (user == state_.users.end()) return no_such("user", change_.name, "user");
        if (change_.kind == grant_role) return give_role(*user);
        if (change_.kind == add_key && user->keys.size() >= user_keys_max)
            return at_most(user_keys_max, "keys for one user");
        if (change_.kind == add_key) return append_key(user->keys, change_.public_key);
        if (change_.kind == revoke_role && std::erase(user->roles, change_.role) == 0)
            return Error{Code::name_not_found,
                         "user " + user->name + " does not have the role " + change_.role};
        const auto is_named = [&](const PublicKey& key) { return key.key == change_.public_key; };
        if (change_.kind == remove_key && std::erase_if(user->keys, is_named) == 0)
            return Error{Code::name_not_found, "user " + user->name + " does not have that key"};
        if (change_.kind == set_password) give_password(*user);
        if (change_.kind == delete_user) state_.users.erase(user);
        if (has_root_with_key(state_) || !has_root_with_key(before_.state())) return {};
        return Error{Code::still_needed,
                     "no user with the role root and a key would be left; give another user "
                     "that role, or add a key, first"};
    }

    Result<void> give_role(User& user) {
        if (!is_built_in(change_.role) && before_.role(change_.role) == nullptr)
            return no_such("role", change_.role, "role");
        if (has_role(user, change_.role)) return {};
        if (user.roles.size() >= user_roles_max) return at_most(user_roles_max, "roles for one user");
        user.roles.insert(std::ranges::lower_bound(user.roles, change_.role), change_.role);
        return {};
    }

    Result<void> set_enabled(bool is_enabled) {
        // A cluster without key files needs the user root instead (users/management_rules.h).
        if (is_enabled && !has_root_with_key(state_) && !state_.cluster_keys.empty())
            return Error{
                Code::name_not_found,
                "no user has the role root and a key; 'kvctl user add root' and 'kvctl user grant-role "
                "root root' make one"};
        state_.is_enabled = is_enabled;
        return {};
    }

    // --- roles ---

    Result<void> create_role() {
        if (is_built_in(change_.role) || before_.role(change_.role) != nullptr)
            return Error{Code::name_exists, "role " + change_.role + " exists already"};
        insert_named(state_.roles, {.name = change_.role});
        return {};
    }

    Result<void> change_role() {
        if (is_built_in(change_.role))
            return Error{Code::still_needed,
                         "role " + change_.role + " is built in, and stays as it is; add a role of your own"};
        const auto role = std::ranges::find(state_.roles, change_.role, &Role::name);
        if (role == state_.roles.end()) return no_such("role", change_.role, "role");
        if (change_.kind != AuthChangeKind::delete_role) return change_permission(*role);
        const auto holder =
            std::ranges::find_if(state_.users, [&](const User& user) { return has_role(user, role->name); });
        if (holder != state_.users.end())
            return Error{Code::still_needed, "user " + holder->name + " has the role " + role->name +
                                                 "; 'kvctl user revoke-role " + holder->name + " " +
                                                 role->name + "' first"};
        state_.roles.erase(role);
        return {};
    }

    Result<void> change_permission(Role& role) const {
        const auto range_of = [](const Permission& each) { return std::tie(each.key, each.range_end); };
        const Permission& named = change_.permission;
        auto place = std::ranges::lower_bound(role.permissions, range_of(named), {}, range_of);
        const bool is_there = place != role.permissions.end() && range_of(*place) == range_of(named);
        if (is_there) place = role.permissions.erase(place);
        if (change_.kind == AuthChangeKind::grant_permission) {
            role.permissions.insert(place, named);
        } else if (!is_there) {
            return Error{Code::name_not_found, "role " + role.name +
                                                   " has no permission for exactly that range; " +
                                                   "'kvctl role get " + role.name + "' shows its ranges"};
        }
        return {};
    }

    // --- nodes ---

    // A file that was written now would lack the cluster's next key.
    [[nodiscard]] Result<void> check_no_renewal() const {
        if (state_.cluster_keys.size() <= 1) return {};
        return Error{Code::still_needed,
                     "the cluster's key is being renewed; restart each node with its new file "
                     "first. 'kvctl keys list' shows which are left"};
    }

    Result<void> invite_node() {
        if (Result<void> quiet = check_no_renewal(); !quiet) return quiet;
        if (before_.node(change_.name) != nullptr)
            return Error{Code::name_exists, "node " + change_.name +
                                                " has a key already; 'kvctl keys renew " + change_.name +
                                                "' makes a new one"};
        if (state_.nodes.size() >= node_keys_max) return at_most(node_keys_max, "nodes with keys");
        return append_key(insert_named(state_.nodes, {.name = change_.name}).keys, change_.public_key);
    }

    // The next key replaces a next one that was never used.
    Result<void> renew(NodeKeys& node, const std::string& key) {
        node.keys.resize(node.has_joined ? 1 : 0);
        return append_key(node.keys, key);
    }

    Result<void> change_node() {
        const auto node = std::ranges::find(state_.nodes, change_.name, &NodeKeys::name);
        if (node == state_.nodes.end()) return no_such("key of a node", change_.name, "keys");
        if (change_.kind == AuthChangeKind::renew_node) {
            const Result<void> quiet = check_no_renewal();
            return quiet ? renew(*node, change_.public_key) : quiet;
        }
        if (change_.kind == AuthChangeKind::retire_key) {
            if (node->keys.size() < 2 || node->keys.back().key != change_.public_key) return done_already();
            node->keys.erase(node->keys.begin());
            return {};
        }
        if (node->has_joined)
            return Error{Code::still_needed, "node " + node->name + " is a member; 'kvctl member remove " +
                                                 node->name + "' removes it with its key"};
        state_.nodes.erase(node);
        return {};
    }

    // The files of nodes that have not joined have the old secret, so those nodes lose their keys.
    Result<void> renew_all() {
        if (state_.cluster_keys.size() >= cluster_keys_max) return check_no_renewal();
        std::erase_if(state_.nodes, [](const NodeKeys& node) { return !node.has_joined; });
        for (NodeKeys& node : state_.nodes) {
            const auto next = std::ranges::find(change_.nodes, node.name, &NamedKey::name);
            if (next == change_.nodes.end())
                return Error{Code::name_not_found,
                             "there is no new key for node " + node.name + "; try again"};
            if (Result<void> renewed = renew(node, next->key); !renewed) return renewed;
        }
        state_.cluster_keys.push_back(change_.public_key);
        return {};
    }

    Result<void> adopt_key_file() {
        if (std::ranges::count(state_.cluster_keys, change_.public_key) > 0) return done_already();
        state_.cluster_keys = {change_.public_key};
        state_.nodes.clear();
        for (const auto& [name, key] : change_.nodes)
            insert_named(state_.nodes, {.name = name, .keys = {{next_id(), key}}, .has_joined = true});
        if (change_.root_key.empty()) return {};
        const std::string name(root_role);
        if (before_.user(name) == nullptr) insert_named(state_.users, {.id = next_id(), .name = name});
        User& root = *std::ranges::find(state_.users, name, &User::name);
        if (!has_role(root, name)) root.roles = {name};
        root.keys = {{next_id(), change_.root_key}};
        state_.is_enabled = true;
        return {};
    }

    const Auth& before_;
    const AuthChange& change_;
    AuthState state_;
    std::vector<std::string> appended_;  // Public keys that the change has added.
};

}  // namespace

Result<Auth> changed(const Auth& auth, const AuthChange& change) {
    Result<AuthState> state = AuthDraft(auth, change).make();
    if (!state) return state.error();
    Auth next(std::move(*state));
    const bool is_of_nodes = change.kind >= AuthChangeKind::add_node;  // node_keys_max bounds these.
    if (next.bytes() <= std::max<std::uint64_t>(auth.bytes(), auth_bytes_max) || is_of_nodes) return next;
    return Error{Code::too_large, "users and roles would take more than " +
                                      std::to_string(auth_bytes_max >> 20) +
                                      " MiB; delete some, or grant prefixes in place of single keys"};
}

std::optional<Auth> with_members(const Auth& auth, std::span<const std::string> names) {
    const auto is_member = [&](const NodeKeys& node) {
        return std::ranges::find(names, node.name) != names.end();
    };
    const auto is_right = [&](const NodeKeys& node) { return node.has_joined == is_member(node); };
    if (std::ranges::all_of(auth.state().nodes, is_right)) return std::nullopt;
    AuthState state = auth.state();
    keep_members(state, is_member);
    finish_renewal(state);
    ++state.revision;
    return Auth(std::move(state));
}

}  // namespace kvbus::machine
