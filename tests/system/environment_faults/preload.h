// Has a node meet a system call that misbehaves: a library that is loaded before all others takes its place.
#pragma once

#include <string>

namespace kvbus {

// The environment, NAME=VALUE, of a process in which environment_faults/preload/NAME.cc takes the place of
// system calls.
[[nodiscard]] std::string preload(const std::string& name);

}  // namespace kvbus
