// Checks whether the members of kvbus can replace those of etcd. Changes nothing.
//
// Under kvbus-etcd only the local node takes calls, so the state of the others comes from their greetings.
#pragma once

#include "migration/options.h"
#include "migration/target.h"

namespace kvbus::migration {

// Waits for a new greeting from each member, and logs the state of each.
// Errors: those of Target; unavailable (a member is down), no_space (an alarm), unsupported (too few voters).
[[nodiscard]] Result<void> check_kvbus_members(const Options& options, Target& target,
                                               std::size_t etcd_voters);

// Repeats the check without waiting for new greetings, since writes are blocked meanwhile.
[[nodiscard]] Result<void> recheck_kvbus_members(const Options& options, Target& target,
                                                 std::size_t etcd_voters);

}  // namespace kvbus::migration
