// Reading the file that --config names, which may be a pipe: `kvd --config <(make-config)`.
#pragma once

#include <string>

#include <kvbus/error.h>

namespace kvbus {

// Errors, io: it cannot be read, is no text of a configuration by its size, or is a pipe into which nobody
// writes for a minute. It says so on stderr when it waits.
[[nodiscard]] Result<std::string> read_config_file(const std::string& path);

}  // namespace kvbus
