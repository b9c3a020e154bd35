// Explains an unknown command or flag: suggests the nearest one, or says why etcdctl's is absent. Pure.
#pragma once

#include <string>
#include <vector>

namespace kvbus::kvctl {

// `known` lists the valid alternatives; flags include their dashes.
[[nodiscard]] std::string unknown_command(const std::string& word, const std::vector<std::string>& known);
[[nodiscard]] std::string unknown_flag(const std::string& word, const std::vector<std::string>& known);

}  // namespace kvbus::kvctl
