// Moves the clients: fences etcd, compares both sides, waits until etcd is stopped, and opens kvbus.
//
// Invariant: at most one side takes writes. A fence is lifted only if no step that opens kvbus can still
// apply.
#pragma once

#include "migration/follower.h"

namespace kvbus::migration {

// An error from before the fence has its own code, so that the caller may try again. A later error is
// Code::internal, and its message says which side is open.
[[nodiscard]] Result<void> cut_over(const Options& options, Source& source, Target& target,
                                    Follower& follower);

// Runs only the last step, and repeats it until kvbus confirms it or --timeout has passed.
[[nodiscard]] Result<void> open_kvbus(const Options& options, Target& target, std::uint64_t source);

// Logs the end of the migration if the checks of an open kvbus have passed. Errors: internal.
[[nodiscard]] Result<void> conclude(const Result<void>& checked,
                                    std::string_view message = "the migration is finished");

// Advice for a verified copy while neither side takes writes.
constexpr std::string_view advice_while_both_closed =
    "If all members of etcd have exited and nobody has disarmed its alarm, leave etcd stopped, and use "
    "--open-without-etcd instead of --cutover. If in doubt, start etcd, and run the command again";

}  // namespace kvbus::migration
