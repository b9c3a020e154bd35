// The memory available to this process: the lesser of physical memory and the cgroup limits.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>

namespace kvbus {

// The limit of a running container can change, so servers read it again this often.
constexpr std::chrono::seconds memory_check_interval{2};

// Returns nothing if the size is unknown. `root` is the parent of /proc and /sys.
[[nodiscard]] std::optional<std::uint64_t> machine_memory(const std::filesystem::path& root = "/");

[[nodiscard]] std::uint64_t resident_bytes();

}  // namespace kvbus
