// How much memory this machine gives to the process: what is built in, or what a control group of it allows,
// whichever is less.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>

namespace kvbus {

// The limit of a running container can change, so servers read it again this often.
constexpr std::chrono::seconds memory_check_interval{2};

// None: the system does not say. `root` is where /proc and /sys are.
[[nodiscard]] std::optional<std::uint64_t> machine_memory(const std::filesystem::path& root = "/");

[[nodiscard]] std::uint64_t resident_bytes();  // of this process

}  // namespace kvbus
