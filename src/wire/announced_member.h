// A member that etcd's MemberAdd has announced by its address alone. It has a name made from its id, until a
// node at that address joins and takes the id.
#pragma once

#include <string>

#include <kvbus/types.h>

namespace kvbus::wire {

[[nodiscard]] inline std::string announced_name(NodeId id) {
    return "announced-" + std::to_string(id.value);
}

[[nodiscard]] inline bool is_announced(const Member& member) {
    return member.learner && member.name == announced_name(member.id);
}

}  // namespace kvbus::wire
