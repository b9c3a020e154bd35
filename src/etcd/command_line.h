// Reads the flags of a stand-alone kvetcd, which override the section [etcd] of kvd's file.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "etcd/options.h"

namespace kvbus::etcd {

using Arguments = std::map<std::string, std::string>;  // by flag name, without the leading dashes

// Both functions fail with invalid_argument, whose message names the setting and the remedy.
[[nodiscard]] Result<Arguments> parse_flags(const std::vector<std::string>& words);
// Reads the file of --config, and looks for the gateway's key.
[[nodiscard]] Result<Options> options_from(Arguments flags);

[[nodiscard]] std::string usage();

}  // namespace kvbus::etcd
