// Blocks all writes in etcd by its alarm CORRUPT, which is replicated, survives a restart, and also stops
// deletes, compactions and the expiry of leases. Reads and watches go on. Up to 3.5, etcd does not
// check who changes users while any alarm is raised.
//
// The alarm's member id marks it as a fence, and names the run that has raised it. A run lifts only its own
// fence, or those of runs that it has superseded.
#pragma once

#include <cstdint>
#include <vector>

#include "migration/source.h"

namespace kvbus::migration {

using FenceId = std::uint64_t;
[[nodiscard]] FenceId fence_of_run(std::uint64_t run);

// Errors: also damaged, if etcd has raised that alarm itself.
[[nodiscard]] Result<std::vector<FenceId>> fences_of(Source& source);
[[nodiscard]] Result<void> raise_fence(Source& source, FenceId fence);
[[nodiscard]] Result<void> lift_fence(Source& source, FenceId fence);

// Tries a write that would change nothing. Errors: also compare_failed, if etcd takes it.
[[nodiscard]] Result<void> check_writes_are_blocked(Source& source);
[[nodiscard]] bool reports_fence(const pb::StatusReply& status);

}  // namespace kvbus::migration
