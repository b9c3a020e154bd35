// SIGINT, SIGTERM and SIGHUP as an error of the next wait, so that a cutover can be undone first.
#pragma once

#include <kvbus/error.h>

#include "base/time.h"

namespace kvbus {

void catch_interruptions();

// Errors of both: closed, once for each signal.
[[nodiscard]] Result<void> check_interruption();
[[nodiscard]] Result<void> pause_for(Duration time);

}  // namespace kvbus
