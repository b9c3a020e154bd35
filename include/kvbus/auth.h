// Authentication and RBAC: users, roles, and the keys of nodes. See Client::auth() and Client::change_auth().
// Plain data.
//
// A public key is that of ZeroMQ's CURVE, as the 40 characters of Z85 that a key file has.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/types.h>

namespace kvbus {

// Identifies a user, a key or a password. The cluster never reuses an id.
using CredentialId = Strong<struct CredentialTag>;

// Roles that every cluster has.
inline constexpr std::string_view root_role = "root";        // may do everything
inline constexpr std::string_view gateway_role = "gateway";  // may log in by name alone, but never as root

// The enumerators' values in this file are part of the wire format.
enum class Access : std::uint8_t { read = 1, write = 2, read_write = 3 };

struct Permission {
    Access access = Access::read;
    std::string key{};
    std::string range_end{};  // as in operations.h

    friend bool operator==(const Permission&, const Permission&) = default;
};

struct Role {
    std::string name;
    std::vector<Permission> permissions{};  // sorted by range

    friend bool operator==(const Role&, const Role&) = default;
};

struct PublicKey {
    CredentialId id;
    std::string key;

    friend bool operator==(const PublicKey&, const PublicKey&) = default;
};

// The stored form of a password, which cannot be used to log in. password.h creates one.
struct PasswordHash {
    std::string salt{};  // empty: there is no password
    std::uint32_t memory_kib = 0;
    std::uint32_t passes = 0;
    std::string verifier{};  // BLAKE2b of the result of Argon2id; empty in answers

    friend bool operator==(const PasswordHash&, const PasswordHash&) = default;
};

struct User {
    CredentialId id;
    std::string name;
    std::vector<std::string> roles{};  // sorted by name
    std::vector<PublicKey> keys{};
    CredentialId password_id{};
    PasswordHash password{};

    friend bool operator==(const User&, const User&) = default;
};

// A node's key may do what root may: the node has all data anyway.
struct NodeKeys {
    std::string name;
    std::vector<PublicKey> keys{};  // A renewal adds a second key, whose first use retires the older one.
    bool has_joined = false;        // If true, removing the member also removes its keys.

    friend bool operator==(const NodeKeys&, const NodeKeys&) = default;
};

struct AuthState {
    std::uint64_t revision = 0;  // grows with each change; 0: the cluster never had keys
    bool is_enabled = false;     // if not, every user may do everything to keys and members
    CredentialId last_id{};
    std::vector<std::string> cluster_keys{};  // public; several while it is renewed, the newest last
    std::vector<User> users{};                // Users, roles and nodes are sorted by name.
    std::vector<Role> roles{};
    std::vector<NodeKeys> nodes{};

    friend bool operator==(const AuthState&, const AuthState&) = default;
};

struct AuthResult {
    Header header;
    std::string caller;          // the name of the user or node that asked
    AuthState state;             // a user without the role root sees only itself and its roles
    std::string cluster_secret;  // if asked for: for the key file of a node
};

enum class AuthChangeKind : std::uint8_t {
    add_user = 1,            // name; public_key and password if wanted
    delete_user = 2,         // name
    set_password = 3,        // name, password. Ends the user's tokens
    grant_role = 4,          // name, role
    revoke_role = 5,         // name, role
    add_key = 6,             // name, public_key
    remove_key = 7,          // name, public_key
    add_role = 8,            // role
    delete_role = 9,         // role, which no user has
    grant_permission = 10,   // role, permission; replaces one for the same range
    revoke_permission = 11,  // role, the range of permission
    enable = 12,
    disable = 13,
    add_node = 14,       // name, public_key: that node may join
    remove_node = 15,    // name, of a node that has not joined
    renew_node = 16,     // name, public_key
    renew_cluster = 17,  // public_key, the cluster's next; nodes, a new key for each that has joined
    // Only a leader makes these three.
    found = 18,          // public_key, the cluster's; nodes; root_key if there is one
    retire_key = 19,     // name, public_key: a node's newer key, which was used
    match_members = 20,  // nodes, those that are members: after a restore they are others than before
};

struct NamedKey {
    std::string name;
    std::string key;

    friend bool operator==(const NamedKey&, const NamedKey&) = default;
};

struct AuthChange {
    AuthChangeKind kind = AuthChangeKind::add_user;
    std::string name{};  // of a user or a node
    std::string role{};
    Permission permission{};
    std::string public_key{};
    PasswordHash password{};
    std::vector<NamedKey> nodes{};
    std::string root_key{};

    friend bool operator==(const AuthChange&, const AuthChange&) = default;
};

}  // namespace kvbus
