// A member whose state in memory is damaged executes its program again, and so loads the state from its disk
// as after a crash. That needs neither a supervisor nor memory for a second state. Main thread.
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

}  // namespace kvbus::kvd
