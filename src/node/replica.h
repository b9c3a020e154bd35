// The consensus core and state machine of one member. Owned by the loop thread.
#pragma once

#include "machine/machine.h"
#include "raft/core.h"

namespace kvbus::node {

struct Replica {
    raft::Core core;
    machine::Machine machine;
    raft::EntryId applied;          // `machine` includes all entries up to this one.
    raft::Role role = core.role();  // Updated with each Ready of the core.

    [[nodiscard]] bool leads() const { return role.kind == raft::RoleKind::leader; }
};

}  // namespace kvbus::node
