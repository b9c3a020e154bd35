#include "machine/auth.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/hash.h"

namespace kvbus::machine {
namespace {

// Hashes and sizes all fields of a state, in the same order on every member.
struct AuthDigest {
    std::uint64_t hash = 0;
    std::uint64_t bytes = 0;

    void add(std::uint64_t number) {
        hash = (hash ^ number) * 0x9e3779b97f4a7c15 + 1;
        hash ^= hash >> 32;
        bytes += 9;
    }
    void add(const std::string& text) {
        add(hash_bytes(text));
        bytes += text.size();
    }
    template <class Item>
    void add(const std::vector<Item>& items) {
        add(items.size());
        for (const Item& item : items)
            add(item);
    }
    void add(const PublicKey& key) { add_all(key.id.value, key.key); }
    void add(const Permission& each) {
        add_all(static_cast<std::uint64_t>(each.access), each.key, each.range_end);
    }
    void add(const Role& role) { add_all(role.name, role.permissions); }
    void add(const NodeKeys& node) { add_all(node.name, node.keys, node.has_joined); }
    void add(const User& user) {
        const PasswordHash& password = user.password;
        add_all(user.id.value, user.name, user.roles, user.keys, user.password_id.value, password.salt,
                password.memory_kib, password.passes, password.verifier);
    }
    void add_all(const auto&... fields) { (add(fields), ...); }
};

AuthDigest digest_of(const AuthState& state) {
    AuthDigest digest;
    digest.add_all(state.revision, state.is_enabled, state.last_id.value, state.cluster_keys, state.users,
                   state.roles, state.nodes);
    return digest;
}

KeyCover cover_of(const Role& role, Access access) {
    std::vector<KeySpan> spans;
    for (const Permission& permission : role.permissions)
        if (includes(permission.access, access)) spans.push_back({permission.key, permission.range_end});
    return KeyCover(spans);
}

template <class Named>
const Named* find_named(const std::vector<Named>& sorted, std::string_view name) {
    const auto found = std::ranges::lower_bound(
        sorted, name, {}, [](const Named& each) { return std::string_view(each.name); });
    return found != sorted.end() && found->name == name ? &*found : nullptr;
}

}  // namespace

Auth::Auth(AuthState state) : state_(std::move(state)) {
    if (state_.revision == 0) return;
    const AuthDigest digest = digest_of(state_);
    hash_ = digest.hash;
    bytes_ = digest.bytes;
    for (const Role& role : state_.roles) {
        readable_.push_back(cover_of(role, Access::read));
        writable_.push_back(cover_of(role, Access::write));
    }
    principals_.reserve(state_.users.size() + state_.nodes.size());
    for (const User& user : state_.users)
        index(user);
    for (const NodeKeys& node : state_.nodes) {
        principals_.push_back({.name = node.name, .id = {}, .is_root = true});
        index(node.keys);
    }
}

bool Auth::matches_hash() const {
    return hash_ == (state_.revision == 0 ? 0 : digest_of(state_).hash);
}

void Auth::index(const User& user) {
    Principal& principal = principals_.emplace_back(Principal{.name = user.name, .id = user.id});
    for (const std::string& name : user.roles) {
        principal.is_root = principal.is_root || name == root_role;
        principal.is_gateway = principal.is_gateway || name == gateway_role;
        const Role* found = role(name);
        if (found == nullptr) continue;
        const auto position = static_cast<std::size_t>(found - state_.roles.data());
        principal.readable.push_back(&readable_[position]);
        principal.writable.push_back(&writable_[position]);
    }
    index(user.keys);
    if (user.password_id) by_credential_[user.password_id] = &principal;
    if (!principal.is_root) by_credential_[user.id] = &principal;
    by_credential_[stream_credential_of(user.id)] = &principal;
}

void Auth::index(const std::vector<PublicKey>& keys) {
    for (const PublicKey& key : keys) {
        by_credential_[key.id] = &principals_.back();
        by_key_[key.key] = key.id;
    }
}

const Principal* Auth::find(CredentialId credential) const {
    const auto found = by_credential_.find(credential);
    if (found != by_credential_.end()) return found->second;
    static const Principal root{.name = "(local root)", .id = local_root, .is_root = true};
    static const Principal gateway{.name = "(local gateway)", .id = local_gateway, .is_gateway = true};
    return credential == local_root ? &root : credential == local_gateway ? &gateway : nullptr;
}

CredentialId Auth::credential_of(std::string_view public_key) const {
    const auto found = by_key_.find(public_key);
    return found == by_key_.end() ? CredentialId{} : found->second;
}

const User* Auth::user(std::string_view name) const {
    return find_named(state_.users, name);
}

const Role* Auth::role(std::string_view name) const {
    return find_named(state_.roles, name);
}

const NodeKeys* Auth::node(std::string_view name) const {
    return find_named(state_.nodes, name);
}

bool Auth::may(const Principal& who, Access access, KeySpan span) const {
    if (may_do_all(who)) return true;
    return (!includes(access, Access::read) || KeyCover::cover(who.readable, span)) &&
           (!includes(access, Access::write) || KeyCover::cover(who.writable, span));
}

}  // namespace kvbus::machine
