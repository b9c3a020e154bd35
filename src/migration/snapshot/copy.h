// Brings kvbus up to a snapshot of etcd, from any earlier state of the same etcd.
#pragma once

#include "bolt/etcd/snapshot.h"
#include "migration/target.h"

namespace kvbus::migration {

// Call it after Target::begin(). Errors: those of both arguments.
[[nodiscard]] Result<void> copy_snapshot(const bolt::EtcdSnapshot& snapshot, Target& target);

}  // namespace kvbus::migration
