#include "oracle/random_auth.h"

#include <array>

#include "machine/key_span.h"

namespace kvbus::oracle {

std::string made_up_key(std::uint64_t number) {
    const std::string digits = std::to_string(number);
    return std::string(40 - digits.size(), '0') + digits;
}

std::string RandomAuth::user_key() {
    return made_up_key(root_key + 1 + random_.below(user_keys));
}

Permission RandomAuth::permission() {
    const Access access = random_.chance(0.5)   ? Access::read_write
                          : random_.chance(0.5) ? Access::read
                                                : Access::write;
    const std::string lowest(1, '\0');
    if (random_.chance(0.2)) return {access, prefix_.empty() ? lowest : prefix_, lowest};
    const machine::RangeQuery query = ranges_.query({Revision{1}, {}, {}});
    const bool is_empty = machine::KeySpan{query.key, query.range_end}.is_empty();
    return {access, std::string(query.key), is_empty ? "" : std::string(query.range_end)};
}

AuthChange RandomAuth::change() {
    using enum AuthChangeKind;
    constexpr std::array opening{add_user, add_role, grant_role, grant_permission};
    constexpr std::array later{add_user,
                               add_user,
                               delete_user,
                               grant_role,
                               grant_role,
                               grant_role,
                               revoke_role,
                               add_key,
                               remove_key,
                               add_role,
                               delete_role,
                               grant_permission,
                               grant_permission,
                               grant_permission,
                               grant_permission,
                               revoke_permission,
                               revoke_permission,
                               revoke_permission,
                               enable,
                               enable,
                               enable,
                               disable};
    const bool opens = !has_begun();
    const std::uint64_t turn = drawn_++;
    const auto name = [&](const char* letter) {
        return letter + std::to_string(opens ? turn % names : random_.below(names));
    };
    AuthChange change{.kind = opens ? opening.at(turn / names) : later.at(random_.below(later.size())),
                      .name = name("u"),
                      .role = !opens && random_.chance(0.05) ? "root" : name("r"),
                      .permission = permission(),
                      .public_key = opens ? made_up_key(root_key + 1 + turn % names) : user_key()};
    if (change.kind == grant_permission) granted_.push_back(change);
    if (change.kind == revoke_permission) {
        change = granted_[random_.below(granted_.size())];
        change.kind = revoke_permission;
    }
    return change;
}

}  // namespace kvbus::oracle
