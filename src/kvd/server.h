// A running node: storage, bus and node joined, from recovery to a clean stop.
#pragma once

#include "kvd/command_line.h"
#include "kvd/running/host.h"

namespace kvbus::kvd {

void begin_log(const Result<Config>& config, const CommandLine& line);  // with the warnings about both
void prepare_process(const Config& config);                             // before it has a second thread

// Fails as serve() would on the archive's directory. Starts no thread.
[[nodiscard]] Result<void> check_archive_dir(const Config& config);

// Serves until SIGTERM or SIGINT. An error when the node cannot start.
[[nodiscard]] Result<void> serve(const Config& config, const CommandLine& line, Host& host);

}  // namespace kvbus::kvd
