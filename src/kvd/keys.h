// Where a node finds its key file, and which ports it may open with or without one.
#pragma once

#include <string>

#include <kvbus/error.h>

#include "kvd/config.h"

namespace kvbus::kvd {

// Returns the default of --keys: the systemd credential kvd.key, else FILE.key beside FILE.toml, else "".
[[nodiscard]] std::string find_key_file(const std::string& config_path);

// Reads the key file, and checks the settings that depend on it. The ports of `config` are known. Errors:
// invalid_argument.
[[nodiscard]] Result<void> check_keys(const Flags& flags, Config& config);

// The permissions of --socket-dir take the place of keys. Errors: invalid_argument.
[[nodiscard]] Result<void> check_socket_dir(const Flags& flags, Config& config);

// Returns the first unauthenticated port beyond loopback, as in "--listen-client tcp://10.0.0.1:4370", or "".
[[nodiscard]] std::string open_port_of(const Config& config);

}  // namespace kvbus::kvd
