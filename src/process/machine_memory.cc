#include "process/machine_memory.h"

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>

#include <unistd.h>

#include "process/cgroups.h"

namespace kvbus {
namespace {

namespace fs = std::filesystem;
using Bytes = std::optional<std::uint64_t>;

Bytes least(Bytes a, Bytes b) {
    if (!a || !b) return a ? a : b;
    return std::min(*a, *b);
}

// Parses a line such as "MemTotal:       16384000 kB".
Bytes number_in(const fs::path& path, std::string_view wanted) {
    std::ifstream file(path);
    for (std::string line; std::getline(file, line);) {
        std::istringstream words(line);
        std::string name;
        std::uint64_t number = 0;
        if (words >> name >> number && name == wanted) return number;
    }
    return std::nullopt;
}

Bytes built_in(const fs::path& root) {
    const Bytes kibibytes = number_in(root / "proc/meminfo", "MemTotal:");
    return kibibytes ? Bytes(*kibibytes << 10) : std::nullopt;
}

// "max" means no limit. cgroup v1 uses a number above any machine's memory instead.
Bytes limit_in(const fs::path& file_path) {
    std::ifstream file(file_path);
    std::uint64_t bytes = 0;
    if (!(file >> bytes)) return std::nullopt;
    return bytes;
}

Bytes allowed(const fs::path& root) {
    Bytes limit;
    for (const fs::path& group : cgroups_of("memory", root)) {
        // Above memory.high the kernel throttles a process until it is of no use.
        for (const char* name : {"memory.max", "memory.high"})
            limit = least(limit, limit_in(group / name));
        // Version 1 also shows the limits of parents that a container cannot see.
        if (const Bytes own = limit_in(group / "memory.limit_in_bytes"))
            limit = least(least(limit, own), number_in(group / "memory.stat", "hierarchical_memory_limit"));
    }
    return limit;
}

}  // namespace

Bytes machine_memory(const fs::path& root) {
    return least(built_in(root), allowed(root));
}

std::uint64_t resident_bytes() {
    std::uint64_t pages = 0;
    std::ifstream("/proc/self/statm") >> pages >> pages;  // the second number
    return pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

}  // namespace kvbus
