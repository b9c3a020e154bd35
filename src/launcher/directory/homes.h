// The node's files in a home (layout.h), and the copies of earlier data that are kept there. One thread.
//
// Invariant: a node's data is deleted only if a newer directory was made from all of it.
#pragma once

#include <filesystem>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "launcher/directory/layout.h"

namespace kvbus::launcher {

constexpr const char *node_name = "kvbus", *next_name = "kvbus.next", *former_name = "kvbus.former",
                     *identity_name = "kvbus.member", *restored_name = "kvbus.restored",
                     *link_target = "member/kvbus";

[[nodiscard]] NodeFiles node_files_in(const std::filesystem::path& node_dir);
[[nodiscard]] HomeListing list_home(const std::filesystem::path& home);

// Returns `path`, or if that is taken, the first free one of PATH.1, PATH.2 and so on.
[[nodiscard]] std::filesystem::path unused_path(const std::filesystem::path& path);

// Frees the path `node_dir`. If a node has run on its data, the data becomes kvbus.former in `home`, and an
// earlier one gets a number. Errors: io.
[[nodiscard]] Result<void> set_aside(const std::filesystem::path& node_dir,
                                     const std::filesystem::path& home);

// Replaces the node's directory by kvbus.next, which force-new-cluster has made from it. Errors: io.
[[nodiscard]] Result<void> replace_by_forced_copy(const std::filesystem::path& home);
// Completes that after a crash. Does nothing if there is no such replacement.
[[nodiscard]] Result<void> finish_replacement(const std::filesystem::path& home);
// Records that the cluster `successor` has all data of kvbus.former, which its own data may then replace.
[[nodiscard]] Result<void> mark_former_as_source(const std::filesystem::path& home, ClusterId successor);

// Lists the directories and databases that were set aside, sorted by name.
[[nodiscard]] std::vector<std::filesystem::path> former_copies(const std::filesystem::path& home);

}  // namespace kvbus::launcher
