// Runs work that may block for ever on a detached thread, with all signals blocked.
#pragma once

#include <functional>

namespace kvbus {

// Throws std::system_error if no thread can be created.
void run_in_background(std::function<void()> work);

}  // namespace kvbus
