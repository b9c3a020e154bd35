// Whether kvbus can take etcd's data. Changes nothing.
#pragma once

#include "bolt/etcd/snapshot.h"
#include "migration/target.h"

namespace kvbus::migration {

// Logs what the snapshot holds. Errors: unsupported, too_large or no_space, with the way out; those of
// Target.
[[nodiscard]] Result<void> check_fit(const bolt::EtcdSnapshot& snapshot, Target& target,
                                     const wire::NodeStatus& status);

}  // namespace kvbus::migration
