// Checks that libzmq really calls the library functions that kvd overrides (README.md in this folder). A
// libzmq built with other options bypasses them without any error. Any thread.
#pragma once

#include <kvbus/error.h>

namespace kvbus::bus {

// Connects to a private socket under a claimed identity, and verifies that the identity is hidden; with
// `uses_curve`, again through an encrypted handshake. Uses no network.
// Errors: invalid_argument (an override is bypassed), io.
[[nodiscard]] Result<void> check_overrides(bool uses_curve);

}  // namespace kvbus::bus
