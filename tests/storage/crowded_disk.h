// Another program keeps filling the disk, while the log's flushes are late.
#pragma once

#include <filesystem>
#include <functional>
#include <string>

namespace kvbus::storage {

// Exercises a log in `dir`, the root of a filesystem of half a GiB. Returns zero on success.
int write_beside_a_crowd(const std::filesystem::path& dir,
                         const std::function<void(const std::string&)>& say);

}  // namespace kvbus::storage
