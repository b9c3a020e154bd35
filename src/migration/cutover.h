// Moves the clients: fences etcd, compares both sides, waits until etcd is stopped, and opens kvbus.
//
// Always true: at most one side takes writes. A fence is lifted only while no step that opens kvbus can still
// be applied.
#pragma once

#include "migration/follower.h"

namespace kvbus::migration {

// An error from before the fence has its own code, so that the caller may try again. A later error is
// Code::internal, and its message says which side is open.
[[nodiscard]] Result<void> cut_over(const Options& options, Source& source, Target& target,
                                    Follower& follower);

// The last step alone. It is repeated until kvbus confirms it, or --timeout has passed.
[[nodiscard]] Result<void> open_kvbus(const Options& options, Target& target, std::uint64_t source);

}  // namespace kvbus::migration
