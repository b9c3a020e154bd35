// How a member is run. Its ports, its authentication and the advice in its messages follow from the form.
#pragma once

#include <cstdint>

namespace kvbus {

enum class MemberForm : std::uint8_t {
    kvd,         // native ports, and optionally key files
    kvbus_etcd,  // etcd's ports and certificates
    socket_dir,  // kvd and kvetcd behind Unix sockets, as kvbus-etcd ran them until release 0.19
};

// Such a member has built-in callers (socket_directory.h) instead of keys, and joins by etcd's rules.
[[nodiscard]] constexpr bool follows_etcd(MemberForm form) {
    return form != MemberForm::kvd;
}

}  // namespace kvbus
