// A member whose state in memory is damaged, or was skipped in vain, executes its program again, and so loads
// the state from its disk as after a crash. That needs neither a supervisor nor memory for a second state.
// Main thread.
#pragma once

#include <cstdint>

#include "base/time.h"

namespace kvbus::kvd {

// Counts the rebuilds since the operator started the process.
[[nodiscard]] std::uint64_t rebuild_count();

// A machine that keeps damaging its memory should stay out of service, where its alarm is seen.
[[nodiscard]] bool may_rebuild(Duration since_last_start);

// `argv` is that of main(). Exits with an error if the program cannot be executed.
[[noreturn]] void rebuild(char* const* argv);

// The same after a wait for the leader's snapshot (kvd/peers/leader_probe.h). It is not counted.
[[noreturn]] void start_again_with_state(char* const* argv);
// Whether this process is the result of either call.
[[nodiscard]] bool has_started_itself();

}  // namespace kvbus::kvd
