// The control groups whose limits apply to this process. Any thread.
#pragma once

#include <filesystem>
#include <string_view>
#include <vector>

namespace kvbus {

// The directories of the process's group and of all that it is in, in versions 1 and 2 alike. Some may not
// exist: within a container, the top of what shows is the container. `root` is where /proc and /sys are.
[[nodiscard]] std::vector<std::filesystem::path> cgroups_of(std::string_view controller,
                                                            const std::filesystem::path& root);

// How many cores the process can keep busy, by its affinity and its groups' quotas.
[[nodiscard]] unsigned machine_cores(const std::filesystem::path& root = "/");

}  // namespace kvbus
