// This node's copy of the replicated state machine: the consensus core, and the map that the committed
// entries have built. Owned by the loop thread.
#pragma once

#include "machine/machine.h"
#include "raft/core.h"

namespace kvbus::node {

struct Replica {
    raft::Core core;
    machine::Machine machine;
    raft::EntryId applied;          // the last entry in `machine`
    raft::Role role = core.role();  // as of the core's last Ready

    [[nodiscard]] bool leads() const { return role.kind == raft::RoleKind::leader; }
};

}  // namespace kvbus::node
