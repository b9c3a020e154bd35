// The command line of a stand-alone kvetcd, and below it the section [etcd] of kvd's file.
#pragma once

#include <string>
#include <vector>

#include "etcd/options.h"

namespace kvbus::etcd {

// Errors of both: invalid_argument, with the setting and the way out.
[[nodiscard]] Result<Flags> parse_flags(const std::vector<std::string>& words);
// Reads the file of --config, and looks for the gateway's key.
[[nodiscard]] Result<Options> options_from(const Flags& flags);

[[nodiscard]] std::string usage();

}  // namespace kvbus::etcd
