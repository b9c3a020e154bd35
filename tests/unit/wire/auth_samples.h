// One of each message and file that has users, roles or keys in it, by name.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "wire/key_file.h"

namespace kvbus::wire {

[[nodiscard]] KeyFile sample_key_file();
[[nodiscard]] AuthState sample_auth_state();
[[nodiscard]] std::vector<std::pair<std::string, std::string>> auth_samples();

}  // namespace kvbus::wire
