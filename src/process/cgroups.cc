#include "process/cgroups.h"

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <string>
#include <thread>

#include <sched.h>

namespace kvbus {
namespace {

// Without a cgroup namespace, the path begins with the groups above the top of a container's mount.
std::filesystem::path below_mount(const std::filesystem::path& mount, std::string path) {
    std::error_code unknown;
    for (std::size_t slash = 0; (slash = path.find('/')) != path.npos;) {
        path.erase(0, slash + 1);
        if (std::filesystem::is_directory(mount / path, unknown)) return path;
    }
    return {};
}

}  // namespace

// A line is "0::/a/b" in version 2, and "4:cpu,cpuacct:/a/b" in version 1.
std::vector<std::filesystem::path> cgroups_of(std::string_view controller,
                                              const std::filesystem::path& root) {
    std::vector<std::filesystem::path> groups;
    std::ifstream file(root / "proc/self/cgroup");
    for (std::string line; std::getline(file, line);) {
        const auto first = line.find(':');
        const auto second = line.find(':', first + 1);
        if (first == std::string::npos || second == std::string::npos) continue;
        const std::string controllers = "," + line.substr(first + 1, second - first - 1) + ",";
        const bool is_version_2 = controllers == ",,";
        if (!is_version_2 && controllers.find("," + std::string(controller) + ",") == std::string::npos)
            continue;
        groups.push_back(root / "sys/fs/cgroup" / (is_version_2 ? "" : controller));
        for (const auto& name : below_mount(groups.back(), line.substr(second + 1)))
            groups.push_back(groups.back() / name);
    }
    return groups;
}

unsigned machine_cores(const std::filesystem::path& root) {
    cpu_set_t affinity;
    std::int64_t cores = std::max(1U, std::thread::hardware_concurrency());
    if (sched_getaffinity(0, sizeof affinity, &affinity) == 0) cores = CPU_COUNT(&affinity);
    for (const std::filesystem::path& group : cgroups_of("cpu", root)) {
        std::int64_t quota = 0, period = 0;
        std::ifstream(group / "cpu.max") >> quota >> period;
        std::ifstream(group / "cpu.cfs_quota_us") >> quota;
        std::ifstream(group / "cpu.cfs_period_us") >> period;
        if (quota > 0 && period > 0) cores = std::min(cores, (quota + period - 1) / period);
    }
    return static_cast<unsigned>(cores);
}

}  // namespace kvbus
