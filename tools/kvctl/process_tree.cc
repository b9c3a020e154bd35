#include "kvctl/process_tree.h"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include "kvctl/parse_text.h"

namespace kvbus::kvctl {
namespace {

struct RunningProcess {
    pid_t pid = 0, parent = 0;
    std::string started;
};

// proc(5) numbers the fields of /proc/PID/stat. The second is a name in parentheses, of any bytes.
std::vector<RunningProcess> running_processes() {
    constexpr int parent_field = 4, start_time_field = 22;
    std::vector<RunningProcess> all;
    std::error_code error;
    for (std::filesystem::directory_iterator entry("/proc", error), end; entry != end;
         entry.increment(error)) {
        const auto pid = parse_decimal(entry->path().filename().native());
        std::string line;
        if (!pid || !std::getline(std::ifstream(entry->path() / "stat"), line, '\0')) continue;
        std::istringstream fields(line.substr(line.rfind(')') + 1));
        RunningProcess process{.pid = static_cast<pid_t>(*pid)};
        char state = 0;
        fields >> state >> process.parent;
        for (int field = parent_field; field < start_time_field; ++field)
            fields >> process.started;
        if (fields && state != 'Z') all.push_back(std::move(process));
    }
    return all;
}

}  // namespace

void ProcessTree::refresh(pid_t root) {
    const std::vector<RunningProcess> all = running_processes();
    const auto before = std::exchange(started_, {});
    for (bool grew = true; std::exchange(grew, false);) {
        for (const auto& [pid, parent, started] : all) {
            const bool is_known = before.contains(pid) && before.at(pid) == started;
            const bool is_descendant = (root != 0 && parent == root) || started_.contains(parent);
            if (!is_known && !is_descendant) continue;
            if (started_.emplace(pid, started).second) grew = true;
        }
    }
}

std::vector<pid_t> ProcessTree::descendants() const {
    std::vector<pid_t> pids;
    pids.reserve(started_.size());
    for (const auto& [pid, started] : started_)
        pids.push_back(pid);
    return pids;
}

}  // namespace kvbus::kvctl
