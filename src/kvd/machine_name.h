// Identifies this machine in messages for operators.
#pragma once

#include <string>

namespace kvbus::kvd {

// Returns the host name, and an IP address that distinguishes cloned machines. Unknown parts are omitted.
[[nodiscard]] std::string machine_name();

}  // namespace kvbus::kvd
