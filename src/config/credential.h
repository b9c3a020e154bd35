// Where a daemon finds its key file when no setting names it.
#pragma once

#include <filesystem>
#include <string>

namespace kvbus {

// The systemd credential of that name, else `beside` if there is such a file. Empty: there is none.
[[nodiscard]] std::string find_credential(const std::string& name, const std::filesystem::path& beside);

}  // namespace kvbus
