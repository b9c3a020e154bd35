#include "etcd/snapshot/user_buckets.h"

#include <algorithm>
#include <string>

#include "bolt/etcd/passwords.h"
#include "bolt/etcd/users.h"
#include "etcd/services/translation.h"
#include "machine/auth.h"
#include "wire/auth.h"
#include "wire/big_endian.h"

namespace kvbus::etcd {
namespace {

bolt::Item item_of_role(const Role& role) {
    pb::StoredRole stored;
    stored.set_name(role.name == bolt::root_was_added ? std::string(root_role) : role.name);
    for (const Permission& permission : role.permissions)
        *stored.add_keypermission() = message_of(permission);
    return {stored.name(), stored.SerializeAsString()};
}

bolt::Item item_of_user(const User& user) {
    pb::StoredUser stored;
    stored.set_name(user.name);
    if (wire::has_password(user)) stored.set_password(bolt::text_of(user.password));
    stored.mutable_options()->set_no_password(user.password_id && !wire::has_password(user));
    for (const std::string& role : user.roles)
        if (role != gateway_role) stored.add_roles(role);
    return {user.name, stored.SerializeAsString()};
}

}  // namespace

UserBuckets user_buckets_of(const AuthState& state) {
    UserBuckets buckets;
    if (state.revision == 0) return buckets;
    std::string revision(sizeof state.revision, '\0');
    wire::store_big_endian(revision.data(), state.revision);
    buckets.auth = {{"authEnabled", std::string(1, state.is_enabled ? '\1' : '\0')},
                    {"authRevision", revision}};
    for (const Role& role : state.roles)
        buckets.roles.push_back(item_of_role(role));
    std::ranges::sort(buckets.roles, {}, &bolt::Item::key);
    for (const User& user : state.users)
        buckets.users.push_back(item_of_user(user));
    return buckets;
}

std::size_t passwords_foreign_to_etcd(const AuthState& state) {
    return std::ranges::count_if(state.users, [](const User& user) {
        return wire::has_password(user) && !machine::is_bcrypt(user.password);
    });
}

}  // namespace kvbus::etcd
