#include "launcher/directory/homes.h"

#include <algorithm>
#include <fstream>

#include "base/log.h"
#include "launcher/directory/paths.h"
#include "storage/durable_file.h"
#include "storage/restore.h"
#include "wire/stored_chunk.h"

namespace kvbus::launcher {
namespace {

namespace fs = std::filesystem;

// This file has the id of the cluster that force-new-cluster has made from kvbus.former.
constexpr const char* forced_mark = "kvbus.forced";

bool has_restore_chunks(const fs::path& dir) {
    std::error_code ignored;
    return std::ranges::any_of(fs::directory_iterator(dir, ignored), [](const fs::directory_entry& entry) {
        const std::string name = entry.path().filename();
        return name == wire::snapshot_file_name(std::strtoull(name.c_str(), nullptr, 16));
    });
}

}  // namespace

NodeFiles node_files_in(const fs::path& node_dir) {
    if (!is_present(node_dir)) return NodeFiles::absent;
    if (const Result<bool> is_unused = storage::is_unused(node_dir); is_unused && *is_unused)
        return NodeFiles::empty;
    return storage::is_restored(node_dir) ? NodeFiles::restored : NodeFiles::log;
}

HomeListing list_home(const fs::path& home) {
    std::error_code ignored;
    const bool has_link = fs::read_symlink(home / node_name, ignored) == link_target;
    return {.node = has_link ? NodeFiles::absent : node_files_in(home / node_name),
            .has_link = has_link,
            .has_replacement = is_present(home / former_name) && storage::is_restored(home / next_name),
            .has_loose_restore = storage::is_restored(home),
            .has_restore_chunks = has_restore_chunks(home)};
}

fs::path unused_path(const fs::path& path) {
    fs::path unused = path;
    for (int number = 1; is_present(unused); ++number)
        unused = path.native() + "." + std::to_string(number);
    return unused;
}

Result<void> set_aside(const fs::path& node_dir, const fs::path& home) {
    remove_tree(home / restored_name);
    remove_tree(home / forced_mark);
    if (node_files_in(node_dir) != NodeFiles::log) {
        remove_tree(node_dir);
        return {};
    }
    const fs::path former = home / former_name;
    if (is_present(former)) {
        const fs::path older = unused_path(former);
        log_warn("older data moves to " + older.native() + "; delete it once you no longer need it");
        if (Result<void> moved = rename_durably(former, older); !moved) return moved;
    }
    log_warn("the member's former data moves to " + former.native());
    return rename_durably(node_dir, former);
}

// The flag is often left set, and a copy for each start would fill the disk.
Result<void> replace_by_forced_copy(const fs::path& home) {
    ClusterId successor;
    std::ifstream(home / forced_mark) >> successor.value;
    if (const auto copy = storage::find_restored(home / next_name);
        successor && copy && *copy && (*copy)->cluster == successor)
        remove_tree(home / former_name);
    const Result<void> done = set_aside(home / node_name, home);
    return done ? finish_replacement(home) : done;
}

// Many filesystems cannot exchange two directories. The new one is whole before the old one is renamed.
Result<void> finish_replacement(const fs::path& home) {
    const HomeListing files = list_home(home);
    if (!files.has_replacement || files.node != NodeFiles::absent) return {};
    return rename_durably(home / next_name, home / node_name);
}

Result<void> mark_former_as_source(const fs::path& home, ClusterId successor) {
    return storage::write_durable_file(home, forced_mark, std::to_string(successor.value));
}

std::vector<fs::path> former_copies(const fs::path& home) {
    std::vector<fs::path> copies;
    std::error_code ignored;
    for (const fs::directory_entry& entry : fs::directory_iterator(home, ignored))
        if (entry.path().filename().native().starts_with(former_name)) copies.push_back(entry);
    std::ranges::sort(copies);
    return copies;
}

}  // namespace kvbus::launcher
