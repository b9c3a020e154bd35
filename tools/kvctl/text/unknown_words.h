// What kvctl says to a command or flag that it does not have: the nearest one, or why etcdctl's makes no
// sense here. Pure.
#pragma once

#include <string>
#include <vector>

namespace kvbus::kvctl {

// `known` are those that may stand in its place; flags with their dashes.
[[nodiscard]] std::string unknown_command(const std::string& word, const std::vector<std::string>& known);
[[nodiscard]] std::string unknown_flag(const std::string& word, const std::vector<std::string>& known);

}  // namespace kvbus::kvctl
