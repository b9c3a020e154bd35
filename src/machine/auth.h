// Users, roles and member keys, indexed for access checks. Immutable (see auth_change.h) and pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <kvbus/auth.h>

#include "machine/key_cover.h"

namespace kvbus::machine {

// A user or a node.
struct Principal {
    std::string_view name;
    CredentialId id;  // Zero for a member.
    bool is_root = false;
    bool is_gateway = false;
    std::vector<const KeyCover*> readable{}, writable{};  // Each role adds one cover.

    [[nodiscard]] bool is_node() const { return !id; }
};

// Stands for a user on a gateway's stream, which outlives the password that it was opened with.
[[nodiscard]] constexpr CredentialId stream_credential_of(CredentialId user) {
    return CredentialId{user.value | std::uint64_t{1} << 62};
}

// Built-in principals for the callers in this process and at its Unix sockets, whose file permissions
// authenticate them. They exist in every state, and are not users.
constexpr CredentialId local_root{std::uint64_t{1} << 61 | 1};
constexpr CredentialId local_gateway{std::uint64_t{1} << 61 | 2};

// Argon2id parameters, from OWASP's "Password Storage Cheat Sheet".
constexpr std::uint32_t password_memory_kib = 19 << 10;
constexpr std::uint32_t password_passes = 2;

// A password that came from etcd keeps its bcrypt hash: `passes` is the cost, and `verifier` the last 31
// characters of the hash's text.
[[nodiscard]] inline bool is_bcrypt(const PasswordHash& password) {
    return !password.salt.empty() && password.memory_kib == 0;
}

class Auth {
  public:
    explicit Auth(AuthState state = {});
    Auth(Auth&&) = default;  // The indexes point into vectors, whose elements stay where they are.
    Auth& operator=(Auth&&) = default;

    [[nodiscard]] const AuthState& state() const { return state_; }
    [[nodiscard]] std::uint64_t hash() const { return hash_; }    // 0 at revision 0
    [[nodiscard]] bool matches_hash() const;                      // Computes the hash again.
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // Bounds the encoded size.

    // Returns the owner of a key or password, or null if it was removed. A user's own id stands for a login
    // by name, which is not available with the role root.
    [[nodiscard]] const Principal* find(CredentialId credential) const;
    [[nodiscard]] CredentialId credential_of(std::string_view public_key) const;  // Zero if unknown.
    [[nodiscard]] const User* user(std::string_view name) const;
    [[nodiscard]] const Role* role(std::string_view name) const;
    [[nodiscard]] const NodeKeys* node(std::string_view name) const;

    [[nodiscard]] bool may_do_all(const Principal& who) const { return who.is_root || !state_.is_enabled; }
    [[nodiscard]] bool may(const Principal& who, Access access, KeySpan span) const;

  private:
    void index(const User& user);
    void index(const std::vector<PublicKey>& keys);  // Assigns the keys to the last principal.

    AuthState state_;
    std::uint64_t hash_ = 0;
    std::uint64_t bytes_ = 0;
    std::vector<KeyCover> readable_, writable_;  // Both parallel the roles.
    std::vector<Principal> principals_;
    std::unordered_map<CredentialId, const Principal*> by_credential_;
    std::unordered_map<std::string_view, CredentialId> by_key_;
};

[[nodiscard]] constexpr bool includes(Access granted, Access wanted) {
    return (static_cast<unsigned>(granted) & static_cast<unsigned>(wanted)) == static_cast<unsigned>(wanted);
}

}  // namespace kvbus::machine
