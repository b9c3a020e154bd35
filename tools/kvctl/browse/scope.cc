#include "kvctl/browse/scope.h"

#include <algorithm>

#include "machine/auth.h"
#include "wire/limits.h"

namespace kvbus::kvctl {
namespace {

bool ends_before(const std::string& end, const std::string& other_end) {
    return end != open_end() && (other_end == open_end() || end < other_end);
}

bool is_below(const std::string& key, const std::string& end) {
    return end == open_end() || key < end;
}

}  // namespace

Scope::Scope() : ranges_{{open_end(), open_end()}} {}

// A caller that is no user is a node, or at a root socket.
Scope::Scope(const AuthResult& auth) : Scope() {
    const auto user = std::ranges::find(auth.state.users, auth.caller, &User::name);
    if (!auth.state.is_enabled || user == auth.state.users.end() ||
        std::ranges::count(user->roles, root_role) > 0)
        return;
    std::vector<KeyRange> readable;
    for (const Role& role : auth.state.roles) {
        for (const Permission& each : role.permissions)
            if (std::ranges::count(user->roles, role.name) > 0 &&
                machine::includes(each.access, Access::read))
                readable.push_back({each.key, each.range_end.empty() ? each.key + '\0' : each.range_end});
    }
    std::ranges::sort(readable, {}, &KeyRange::key);
    ranges_.clear();
    for (const KeyRange& range : readable) {
        if (ranges_.empty() ||
            (!is_below(range.key, ranges_.back().range_end) && range.key != ranges_.back().range_end)) {
            ranges_.push_back(range);
        } else if (ends_before(ranges_.back().range_end, range.range_end)) {
            ranges_.back().range_end = range.range_end;
        }
    }
}

std::vector<KeyRange> Scope::within(std::string_view prefix, std::string_view from) const {
    const std::string first(std::max(prefix, from)), end = prefix.empty() ? open_end() : prefix_end(prefix);
    std::vector<KeyRange> parts;
    for (const KeyRange& range : ranges_) {
        const KeyRange part{std::max(range.key, first),
                            ends_before(range.range_end, end) ? range.range_end : end};
        if (!is_below(part.key, part.range_end)) continue;
        // No valid range ends right after a key of the largest size, and a later end would not be permitted.
        const std::string valid_end = part.range_end.substr(0, wire::limits::key_bytes_max);
        const bool is_cut = valid_end != part.range_end && part.key <= valid_end;
        if (!is_cut || part.key < valid_end) parts.push_back({part.key, valid_end});
        if (is_cut) parts.push_back({valid_end, {}});
    }
    return parts;
}

Result<Scope> scope_of(const Globals& globals, Client& client) {
    const Result<AuthResult> auth = auth_of(globals, client);
    if (!auth) return auth.error();
    return Scope(*auth);
}

}  // namespace kvbus::kvctl
