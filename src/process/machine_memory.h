// How much memory this machine gives to the process: what is built in, or what a control group of it allows,
// whichever is less.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

namespace kvbus {

// None: the system does not say. `root` is where /proc and /sys are.
[[nodiscard]] std::optional<std::uint64_t> machine_memory(const std::filesystem::path& root = "/");

[[nodiscard]] std::uint64_t resident_bytes();  // of this process

}  // namespace kvbus
