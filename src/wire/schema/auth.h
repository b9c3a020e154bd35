// Users, roles and keys: in a change, in a reply and in an image (PROTOCOL.md, 16).
#pragma once

#include "machine/auth_change.h"
#include "wire/auth.h"
#include "wire/rules.h"

namespace kvbus::wire {

constexpr Size user_name_size{limits::user_name_bytes_max};
constexpr Size key_text_size{key_text_bytes};

void fields(auto& io, Of<Permission> auto& permission) {
    io("access", permission.access);
    io("key", permission.key, range_end_size);
    io.optional();
    io("range_end", permission.range_end, range_end_size);
}

void fields(auto& io, Of<PasswordHash> auto& password) {
    io.optional();
    io("salt", password.salt, Size{password_salt_bytes});
    io("memory_kib", password.memory_kib);
    io("passes", password.passes);
    io("verifier", password.verifier, Size{password_proof_bytes});
    const std::optional<Error> error = check_password_recipe(password);
    io.require(!error, [&] { return *error; });
}

void fields(auto& io, Of<NamedKey> auto& node) {
    io("name", text(node.name), name_size);
    io("key", text(node.key), key_text_size);
}

void fields(auto& io, Of<AuthChange> auto& change) {
    io("kind", change.kind);
    io.optional();
    io("name", text(change.name), user_name_size);
    io("role", text(change.role), user_name_size);
    io("permission", change.permission);
    io("public_key", text(change.public_key));
    io("password", change.password);
    io("nodes", list(change.nodes, machine::node_keys_max));
    io("root_key", text(change.root_key));
    const std::optional<Error> error = check_auth_change(change);
    io.require(!error, [&] { return *error; });
}

void fields(auto& io, Of<PublicKey> auto& key) {
    io("id", key.id);
    io("key", text(key.key), key_text_size);
}

void fields(auto& io, Of<Role> auto& role) {
    io("name", text(role.name), user_name_size);
    io("permissions", list(role.permissions));
}

void fields(auto& io, Of<User> auto& user) {
    io("id", user.id);
    io("name", text(user.name), user_name_size);
    io("roles", list(user.roles, machine::user_roles_max));
    io("keys", list(user.keys, machine::user_keys_max));
    io("password_id", user.password_id);
    io("password", user.password);
}

void fields(auto& io, Of<NodeKeys> auto& node) {
    io("name", text(node.name), name_size);
    io("keys", list(node.keys, 2));
    io("has_joined", node.has_joined);
}

void cluster_keys_field(auto& io, auto& keys) {
    io("cluster_keys", list(keys, machine::cluster_keys_max));
    io.require(std::ranges::all_of(keys, is_key_text), "cluster_keys: each must be a public key");
}

void fields(auto& io, Of<AuthState> auto& state) {
    io("revision", state.revision);
    io("is_enabled", state.is_enabled);
    io("last_id", state.last_id);
    cluster_keys_field(io, state.cluster_keys);
    io("users", list(state.users));
    io("roles", list(state.roles));
    io("nodes", list(state.nodes, machine::node_keys_max));
}

}  // namespace kvbus::wire
