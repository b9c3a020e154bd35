#include "bolt/etcd/users.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "bolt/etcd/passwords.h"
#include "bolt/etcd/protobuf.h"
#include "machine/auth_change.h"
#include "machine/key_span.h"
#include "wire/auth.h"
#include "wire/big_endian.h"
#include "wire/limits.h"

namespace kvbus::bolt {
namespace {

Error cannot_take(std::string_view what, std::string name, const std::string& why) {
    std::ranges::replace_if(
        name, [](unsigned char byte) { return byte < ' ' || byte == 0x7f; }, '?');
    return {Code::unsupported, "kvbus cannot take etcd's " + std::string(what) + " '" +
                                   name.substr(0, wire::limits::user_name_bytes_max) + "': " + why};
}

Result<void> check_name(std::string_view what, const std::string& name) {
    if (wire::is_user_name(name) &&
        !wire::adds_name_with_c1_control({.kind = AuthChangeKind::add_user, .name = name}))
        return {};
    return cannot_take(what, name,
                       "a name has at most 256 bytes, no control character, and no blank at either end; "
                       "replace it in etcd");
}

// etcd may list a range twice, and keeps ranges that cover no key.
Result<std::vector<Permission>> permissions_in(std::string_view role) {
    std::map<std::pair<std::string, std::string>, unsigned> by_range;
    for (const std::string_view message : repeated_in(role, 2)) {
        const Result<ProtobufFields> fields = fields_in(message);
        if (!fields || fields->numbers[1] > 2) return damaged_record();
        const Permission range = permission_of(std::string(fields->bytes[2]), std::string(fields->bytes[3]));
        if (std::max(range.key.size(), range.range_end.size()) > wire::limits::key_bytes_max)
            return Error{Code::unsupported, "a permission names a key of over 32 KiB; revoke it in etcd"};
        if (!range.key.empty() && !machine::KeySpan{range.key, range.range_end}.is_empty())
            by_range[{range.key, range.range_end}] |= fields->numbers[1] + 1;
    }
    std::vector<Permission> permissions;
    permissions.reserve(by_range.size());
    for (const auto& [range, access] : by_range)
        permissions.push_back({static_cast<Access>(access), range.first, range.second});
    return permissions;
}

class UsersReader {
  public:
    Result<void> add_setting(std::string_view name, std::string_view value) {
        if (name == "authEnabled") state_.is_enabled = value == "\1";
        if (name == "authRevision" && value.size() == sizeof state_.revision)
            state_.revision = wire::load_big_endian<std::uint64_t>(value.data());
        return {};
    }

    Result<void> add_role(const std::string& name, std::string_view message) {
        if (Result<void> valid = check_name("role", name); !valid) return valid;
        if (name == gateway_role || name == root_was_added)
            return cannot_take("role", name, "that name is reserved; replace the role in etcd");
        if (!fields_in(message) || !role_names_.insert(name).second) return damaged_record();
        Result<std::vector<Permission>> permissions = permissions_in(name == root_role ? "" : message);
        if (!permissions) return permissions.error();
        state_.roles.push_back(
            {name == root_role ? std::string(root_was_added) : name, std::move(*permissions)});
        return {};
    }

    // Call it after all roles were added.
    Result<void> add_user(const std::string& name, std::string_view message) {
        if (Result<void> valid = check_name("user", name); !valid) return valid;
        const Result<ProtobufFields> fields = fields_in(message);
        const Result<ProtobufFields> options = fields ? fields_in(fields->bytes[4]) : fields;
        if (!options || (!state_.users.empty() && state_.users.back().name >= name)) return damaged_record();
        User user{.id = next_id(), .name = name, .roles = roles_in(message)};
        if (user.roles.size() > machine::user_roles_max)
            return cannot_take("user", name, "it has more than 64 roles; merge some in etcd");
        if (options->numbers[1] != 0) {
            user.password = wire::locked_password();
        } else if (!fields->bytes[2].empty()) {
            const std::optional<PasswordHash> password = parse_password_hash(fields->bytes[2]);
            if (!password)
                return cannot_take("user", name,
                                   "its password is no bcrypt hash with a cost of at most " +
                                       std::to_string(wire::bcrypt_cost_max) + "; set it again in etcd");
            user.password = *password;
        }
        if (!user.password.salt.empty()) user.password_id = next_id();
        state_.users.push_back(std::move(user));
        return {};
    }

    Result<AuthState> finish() && {
        if (!state_.is_enabled && state_.users.empty() && state_.roles.empty()) return AuthState{};
        std::ranges::sort(state_.roles, {}, &Role::name);
        state_.revision = std::max<std::uint64_t>(state_.revision, 1);
        if (machine::Auth(state_).bytes() <= machine::auth_bytes_max) return std::move(state_);
        return Error{Code::unsupported, "etcd's users and roles take more than 2 MiB in kvbus; delete some"};
    }

  private:
    CredentialId next_id() { return state_.last_id = CredentialId{state_.last_id.value + 1}; }

    // A user may name a role that does not exist, which grants nothing.
    [[nodiscard]] std::vector<std::string> roles_in(std::string_view user) const {
        std::set<std::string> roles;
        for (const std::string_view role : repeated_in(user, 3))
            if (role == root_role || role_names_.contains(role)) roles.emplace(role);
        return {roles.begin(), roles.end()};
    }

    AuthState state_;
    std::set<std::string, std::less<>> role_names_;  // Names of the roles read so far, as etcd spells them.
};

}  // namespace

Permission permission_of(const std::string& key, const std::string& range_end, Access access) {
    return {access, key.empty() && !range_end.empty() ? std::string(1, '\0') : key, range_end};
}

Result<AuthState> read_users(const Reader& file) {
    UsersReader users;
    using Bytes = std::string_view;
    Result<void> read =
        file.for_each_in("auth", [&](Bytes name, Bytes value) { return users.add_setting(name, value); });
    if (read)
        read = file.for_each_in(
            "authRoles", [&](Bytes name, Bytes role) { return users.add_role(std::string(name), role); });
    if (read)
        read = file.for_each_in(
            "authUsers", [&](Bytes name, Bytes user) { return users.add_user(std::string(name), user); });
    if (!read) return read.error();
    return std::move(users).finish();
}

}  // namespace kvbus::bolt
