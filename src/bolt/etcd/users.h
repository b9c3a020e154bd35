// The users, the roles and the authentication switch of an etcd snapshot. Pure; the bytes are not trusted.
#pragma once

#include <string>
#include <string_view>

#include <kvbus/auth.h>
#include <kvbus/error.h>

#include "bolt/reader.h"

namespace kvbus::bolt {

// Scripts for etcd add the role root, which is built into kvbus. This role has no rights, and stands for it.
constexpr std::string_view root_was_added = "root.added";

// etcdctl names all keys by an empty prefix.
[[nodiscard]] Permission permission_of(const std::string& key, const std::string& range_end,
                                       Access access = Access::read);

// The revision is etcd's own; 0 if there is nothing to keep. Errors: damaged; unsupported, which names what
// kvbus cannot take.
[[nodiscard]] Result<AuthState> read_users(const Reader& file);

}  // namespace kvbus::bolt
