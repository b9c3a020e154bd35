// The directory that holds everything a node must not forget. Any thread.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus::storage {

// Creates `dir` for this user alone when it is missing. An error when it exists and is no directory.
[[nodiscard]] Result<void> make_data_dir(const std::filesystem::path& dir);

// True when `dir` holds nothing, or nothing but what mkfs puts into a new filesystem.
[[nodiscard]] Result<bool> is_unused(const std::filesystem::path& dir);

// What was created in `dir` is there after a power cut too.
[[nodiscard]] Result<void> sync_directory(const std::filesystem::path& dir);

// Files whose names begin so hold nothing but space (storage/space/reserve.h).
constexpr std::string_view reserve_name = "RESERVE";

// What a filesystem still takes from this user. It may lack inodes while it has bytes, and the other way
// round.
struct FreeSpace {
    std::uint64_t bytes = 0;
    std::uint64_t files = 0;  // the largest number where it has no limit
};

struct DiskFigures {
    std::uint64_t bytes = 0;  // that the log and the snapshots take, preallocated space included
    FreeSpace free;
};

// Costs a system call per file. Zeros where the system does not say.
[[nodiscard]] DiskFigures measure(const std::filesystem::path& dir);

[[nodiscard]] FreeSpace free_space_of(const std::filesystem::path& dir);  // one system call

}  // namespace kvbus::storage
