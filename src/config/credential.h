// Where a daemon finds its key file when no setting names it.
#pragma once

#include <filesystem>
#include <string>

namespace kvbus {

// Returns the path of the systemd credential `name`, else `beside` if that file exists, else an empty string.
[[nodiscard]] std::string find_credential(const std::string& name, const std::filesystem::path& beside);

}  // namespace kvbus
