// Whether a filesystem gives what the node's guarantees rest on. Any thread.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

namespace kvbus::storage {

// Why the filesystem is unsuitable for a data directory, as in "tmpfs, which …". Empty when no reason is
// known.
[[nodiscard]] std::string filesystem_warning(const std::filesystem::path& dir);
[[nodiscard]] std::string filesystem_warning(std::uint32_t statfs_type);

}  // namespace kvbus::storage
