// Reading the file that --config names, which may be a pipe: `kvd --config <(make-config)`.
#pragma once

#include <string>

#include <kvbus/error.h>

namespace kvbus {

// Errors: io, if the file is unreadable, too large, or a pipe that stays empty for a minute. A wait for a
// pipe is reported on stderr.
[[nodiscard]] Result<std::string> read_config_file(const std::string& path);

}  // namespace kvbus
