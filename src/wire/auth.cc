#include "wire/auth.h"

#include <algorithm>
#include <array>
#include <string>

#include "machine/key_span.h"
#include "machine/permissions.h"
#include "wire/limits.h"
#include "wire/members.h"

namespace kvbus::wire {
namespace {

// The fields that a kind of change needs.
enum AuthField : std::uint8_t {
    user_field = 1,
    node_field = 2,
    role_field = 4,
    range_field = 8,
    key_field = 16
};

struct AuthChangeForm {
    std::string_view name;
    unsigned fields;
};

constexpr std::array<AuthChangeForm, 20> auth_change_forms{{
    {"user add", user_field},
    {"user delete", user_field},
    {"user passwd", user_field},
    {"user grant-role", user_field | role_field},
    {"user revoke-role", user_field | role_field},
    {"user add-key", user_field | key_field},
    {"user remove-key", user_field | key_field},
    {"role add", role_field},
    {"role delete", role_field},
    {"role grant-permission", role_field | range_field},
    {"role revoke-permission", role_field | range_field},
    {"auth enable", 0},
    {"auth disable", 0},
    {"keys add", node_field | key_field},
    {"keys remove", node_field},
    {"keys renew", node_field | key_field},
    {"keys renew cluster", key_field},
    {"keys taken up", key_field},
    {"key retired", node_field | key_field},
    {"keys matched to members", 0},
}};
static_assert(auth_change_forms.size() == static_cast<std::size_t>(AuthChangeKind::match_members));

std::size_t index_of_form(AuthChangeKind kind) {
    return static_cast<std::size_t>(kind) - 1;
}

Error impossible(const std::string& message) {
    return {Code::invalid_argument, message};
}

std::optional<Error> check_permission(const Permission& permission, bool is_granted) {
    if (permission.key.empty()) return impossible("key: empty, must have at least one byte");
    if (!is_granted) return std::nullopt;
    if (permission.access < Access::read || permission.access > Access::read_write)
        return impossible("access: must be 1 read, 2 write or 3 both");
    const machine::KeySpan span{permission.key, permission.range_end};
    if (!span.is_empty()) return std::nullopt;
    return impossible("range_end: must come after the key; there are none among " + machine::described(span));
}

std::optional<Error> check_nodes(const std::vector<NamedKey>& nodes) {
    for (const NamedKey& node : nodes) {
        if (!is_member_name(node.name) || !is_key_text(node.key))
            return impossible("nodes: each must be a node's name and a public key");
        if (std::ranges::count(nodes, node.name, &NamedKey::name) > 1 ||
            std::ranges::count(nodes, node.key, &NamedKey::key) > 1)
            return impossible("nodes: " + node.name + " or its key is named twice");
    }
    return std::nullopt;
}

}  // namespace

bool is_key_text(std::string_view text) {
    constexpr std::string_view z85 =
        "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";
    if (text.size() != key_text_bytes || text.find_first_not_of(z85) != std::string_view::npos) return false;
    for (; !text.empty(); text.remove_prefix(5)) {
        std::uint64_t group = 0;
        for (const char digit : text.substr(0, 5))
            group = group * z85.size() + z85.find(digit);
        if (group > 0xffff'ffff) return false;
    }
    return true;
}

bool is_user_name(std::string_view name) {
    const auto is_allowed = [](unsigned char byte) { return byte >= ' ' && byte != 0x7f; };
    return !name.empty() && name.size() <= limits::user_name_bytes_max && name.front() != ' ' &&
           name.back() != ' ' && std::ranges::all_of(name, is_allowed);
}

bool adds_name_with_c1_control(const AuthChange& change) {
    if (change.kind != AuthChangeKind::add_user && change.kind != AuthChangeKind::add_role) return false;
    const std::string names = change.name + change.role;
    const auto is_c1 = [](unsigned char lead, unsigned char next) {
        return lead == 0xc2 && next >= 0x80 && next < 0xa0;
    };
    return std::ranges::adjacent_find(names, is_c1) != names.end();
}

PasswordHash locked_password() {
    return {std::string(password_salt_bytes, '\0'), password_memory_kib, password_passes,
            std::string(password_proof_bytes, '\0')};
}

bool has_password(const User& user) {
    return user.password_id && user.password.salt != locked_password().salt;
}

// The bounds keep whoever logs in from computing forever.
std::optional<Error> check_password_recipe(const PasswordHash& password) {
    const bool is_right = password.salt.size() == password_salt_bytes && password.memory_kib >= 8 &&
                          password.memory_kib <= 1 << 20 && password.passes >= 1 && password.passes <= 16;
    const bool is_right_bcrypt = machine::is_bcrypt(password) &&
                                 password.salt.size() == password_salt_bytes &&
                                 password.passes >= bcrypt_cost_min && password.passes <= bcrypt_cost_max;
    if (is_right || is_right_bcrypt || password == PasswordHash{}) return std::nullopt;
    return impossible("password: must have a salt of 16 bytes, 8 KiB to 1 GiB of memory, and 1 to 16 passes");
}

std::optional<Error> check_auth_change(const AuthChange& change) {
    if (index_of_form(change.kind) >= auth_change_forms.size())
        return Error{Code::unsupported, "kind: " + std::to_string(static_cast<unsigned>(change.kind)) +
                                            ", this member knows 1 to " +
                                            std::to_string(auth_change_forms.size())};
    const unsigned fields = auth_change_forms[index_of_form(change.kind)].fields;
    const std::string name_rule =
        ": must have 1 to 256 bytes, without a control character or a blank at either end";
    if ((fields & user_field) != 0 && !is_user_name(change.name)) return impossible("name" + name_rule);
    if ((fields & role_field) != 0 && !is_user_name(change.role)) return impossible("role" + name_rule);
    if ((fields & node_field) != 0 && !is_member_name(change.name))
        return impossible("name: must be 1 to 64 letters, digits, '-', '_' and '.'");
    if (((fields & key_field) != 0 || !change.public_key.empty()) && !is_key_text(change.public_key))
        return impossible("public_key: must be the 40 characters of Z85 that a key file has");
    if (!change.root_key.empty() && !is_key_text(change.root_key))
        return impossible("root_key: must be the 40 characters of Z85 that a key file has");
    if (auto error = check_password_recipe(change.password)) return error;
    const std::size_t verifier_bytes =
        machine::is_bcrypt(change.password) ? bcrypt_verifier_bytes : password_proof_bytes;
    if (!change.password.salt.empty() && change.password.verifier.size() != verifier_bytes)
        return impossible("password: its verifier must have " + std::to_string(verifier_bytes) + " bytes");
    if ((fields & range_field) == 0) return check_nodes(change.nodes);
    return check_permission(change.permission, change.kind == AuthChangeKind::grant_permission);
}

std::string_view name_of(AuthChangeKind kind) {
    return auth_change_forms.at(index_of_form(kind)).name;
}

std::string_view name_of(Access access) {
    return access == Access::read ? "read" : access == Access::write ? "write" : "readwrite";
}

}  // namespace kvbus::wire
