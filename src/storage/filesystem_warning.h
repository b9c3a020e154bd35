// Whether a filesystem gives what the node's guarantees rest on. Any thread.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

namespace kvbus::storage {

// Returns why a data directory should not be on this filesystem, as in "tmpfs, which …", or else "".
[[nodiscard]] std::string filesystem_warning(const std::filesystem::path& dir);
[[nodiscard]] std::string filesystem_warning(std::uint32_t statfs_type);

}  // namespace kvbus::storage
