// A running node: storage, bus and node joined, from recovery to a clean stop.
#pragma once

#include "kvd/command_line.h"

namespace kvbus::kvd {

// Serves until SIGTERM or SIGINT. An error when the node cannot start.
[[nodiscard]] Result<void> serve(const Config& config, const CommandLine& line);

}  // namespace kvbus::kvd
