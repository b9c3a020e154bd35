// Sends the log of this process where --log-outputs says. Main thread.
#pragma once

#include <kvbus/error.h>

#include "launcher/settings/settings.h"

namespace kvbus::launcher {

// Errors: invalid_argument.
[[nodiscard]] Result<void> redirect_log(const EtcdSettings& settings);

}  // namespace kvbus::launcher
