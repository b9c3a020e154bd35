// The real clocks. Only threads that own sockets, disks or a main() read them.
#pragma once

#include "base/time.h"

namespace kvbus {

// Never goes back, and goes on while the machine sleeps. What waits by the clock of the kernel or of the
// standard library does not: a wait may end that much later, so look at this one after each.
[[nodiscard]] Instant monotonic_now();
// Since 1970. For people and their files only: it may jump.
[[nodiscard]] std::chrono::milliseconds time_of_day();
[[nodiscard]] Duration process_cpu_time();  // user and system time of this process, all threads

}  // namespace kvbus
