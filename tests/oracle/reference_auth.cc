#include "oracle/reference_auth.h"

#include <algorithm>
#include <vector>

#include "base/check.h"

namespace kvbus::oracle {
namespace {

bool is_within(std::string_view from, std::string_view range_end, std::string_view key) {
    if (range_end.empty()) return key == from;
    return key >= from && (range_end == std::string_view{"\0", 1} || key < range_end);
}

}  // namespace

Code ReferenceAuth::change(const AuthChange& change, bool is_from_gateway) {
    using enum AuthChangeKind;
    const bool has_root = users_.contains("root");
    if (is_from_gateway && change.kind == enable && !(has_root && users_["root"].roles.contains("root")))
        return Code::name_not_found;
    if (is_from_gateway && is_enabled_ && has_root && change.name == "root" &&
        (change.kind == delete_user || (change.kind == revoke_role && change.role == "root")))
        return Code::still_needed;
    if (change.kind == found) {
        if (ids_ > 0) return Code::name_exists;
        ids_ = change.nodes.size();
        users_["root"] = {.id = next_id(), .roles = {"root"}};
        users_["root"].keys[change.root_key] = next_id();
        is_enabled_ = true;
        return Code::ok;
    }
    if (change.kind == match_members) return Code::ok;  // nodes are not modelled
    if (change.kind == enable || change.kind == disable) {
        is_enabled_ = change.kind == enable;
        return Code::ok;
    }
    KV_CHECK(change.kind <= revoke_permission && change.kind != set_password, "not modelled");
    const ReferenceAuth before = *this;
    Code code = change.kind >= add_role ? change_role(change) : change_user(change);
    const auto is_way_in = [](const auto& user) {
        return user.second.roles.contains("root") && !user.second.keys.empty();
    };
    if (code == Code::ok && std::ranges::none_of(users_, is_way_in)) code = Code::still_needed;
    if (code != Code::ok) *this = before;
    return code;
}

Code ReferenceAuth::change_user(const AuthChange& change) {
    using enum AuthChangeKind;
    if (users_.contains(change.name) == (change.kind == add_user))
        return change.kind == add_user ? Code::name_exists : Code::name_not_found;
    Account& user = users_[change.name];
    if (change.kind == add_user) user.id = next_id();
    if (change.kind == add_user || change.kind == add_key) {
        if (credential_of(change.public_key)) return Code::name_exists;
        user.keys[change.public_key] = next_id();
    }
    if (change.kind == remove_key && user.keys.erase(change.public_key) == 0) return Code::name_not_found;
    if (change.kind == grant_role && change.role != "root" && !roles_.contains(change.role))
        return Code::name_not_found;
    if (change.kind == grant_role) user.roles.insert(change.role);
    if (change.kind == revoke_role && user.roles.erase(change.role) == 0) return Code::name_not_found;
    if (change.kind == delete_user) users_.erase(change.name);
    return Code::ok;
}

Code ReferenceAuth::change_role(const AuthChange& change) {
    using enum AuthChangeKind;
    if (change.kind == add_role)
        return change.role != "root" && roles_.try_emplace(change.role).second ? Code::ok : Code::name_exists;
    if (change.role == "root") return Code::still_needed;
    if (!roles_.contains(change.role)) return Code::name_not_found;
    const std::pair range{change.permission.key, change.permission.range_end};
    if (change.kind == grant_permission) roles_[change.role][range] = change.permission.access;
    if (change.kind == revoke_permission && roles_[change.role].erase(range) == 0)
        return Code::name_not_found;
    if (change.kind != delete_role) return Code::ok;
    roles_.erase(change.role);
    const auto has_it = [&](const auto& user) { return user.second.roles.contains(change.role); };
    return std::ranges::any_of(users_, has_it) ? Code::still_needed : Code::ok;
}

CredentialId ReferenceAuth::credential_of(const std::string& public_key) const {
    for (const auto& [name, user] : users_)
        if (user.keys.contains(public_key)) return user.keys.at(public_key);
    return {};
}

const ReferenceAuth::Account* ReferenceAuth::account_of(CredentialId key) const {
    for (const auto& [name, user] : users_) {
        for (const auto& [text, id] : user.keys)
            if (id == key) return &user;
    }
    return nullptr;
}

CredentialId ReferenceAuth::user_of(CredentialId key) const {
    const Account* user = account_of(key);
    return user == nullptr ? CredentialId{} : user->id;
}

bool ReferenceAuth::is_root(CredentialId key) const {
    const Account* user = account_of(key);
    return user != nullptr && user->roles.contains("root");
}

bool ReferenceAuth::may_do_all(CredentialId key) const {
    return is_root(key) || (user_of(key) && !is_enabled_);
}

// If a key of the range is not permitted, then so is its first one, or one at which a permission ends.
bool ReferenceAuth::may(CredentialId key, Access access, std::string_view from,
                        std::string_view range_end) const {
    const Account* user = account_of(key);
    if (user == nullptr || may_do_all(key)) return user != nullptr;
    std::vector<std::pair<std::string, std::string>> ranges;
    std::vector<std::string> critical{std::string(from)};
    for (const std::string& role : user->roles) {
        for (const auto& [range, granted] : roles_.at(role)) {
            if (granted != access && granted != Access::read_write) continue;
            ranges.push_back(range);
            const std::string behind = range.second.empty() ? range.first + '\0' : range.second;
            if (is_within(from, range_end, behind)) critical.push_back(behind);
        }
    }
    return std::ranges::all_of(critical, [&](const std::string& each) {
        return std::ranges::any_of(
            ranges, [&](const auto& range) { return is_within(range.first, range.second, each); });
    });
}

}  // namespace kvbus::oracle
