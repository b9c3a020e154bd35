// The control groups whose limits apply to this process. Any thread.
#pragma once

#include <filesystem>
#include <string_view>
#include <vector>

namespace kvbus {

// Returns the directories of the process's cgroup and its ancestors, for v1 and v2, as far as they are
// visible: a container sees its own cgroup as the top. `root` is the parent of /proc and /sys.
[[nodiscard]] std::vector<std::filesystem::path> cgroups_of(std::string_view controller,
                                                            const std::filesystem::path& root);

// How many cores the process can keep busy, by its affinity and its groups' quotas.
[[nodiscard]] unsigned machine_cores(const std::filesystem::path& root = "/");

}  // namespace kvbus
