// Turns SIGINT, SIGTERM and SIGHUP into an error of the next wait, so that a cutover can be undone first.
#pragma once

#include <kvbus/error.h>

#include "base/time.h"

namespace kvbus {

void catch_interruptions();

// Both functions fail with `closed`, once for each signal.
[[nodiscard]] Result<void> check_interruption();
[[nodiscard]] Result<void> pause_for(Duration time);

}  // namespace kvbus
