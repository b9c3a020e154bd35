// Key files on disk (wire/key_file.h), and making new ones. For the client, kvd and kvctl. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "wire/key_file.h"

namespace kvbus::client {

// Errors name the path: invalid_argument, also for world access, group write access, or mismatched keys.
[[nodiscard]] Result<wire::KeyFile> read_key_file(const std::string& path);

// Writes and syncs the file. Errors: in_use (the file exists, and is left unchanged), io.
[[nodiscard]] Result<void> write_new_file(const std::string& path, std::string_view text, unsigned mode);
[[nodiscard]] Result<void> write_key_file(const std::string& path, const wire::KeyFile& file);

// Generates a key pair for a user or a node. `cluster` is any key file of the same cluster.
[[nodiscard]] wire::KeyFile make_key_file(const std::string& name, const wire::KeyFile& cluster);

struct ClusterKeys {
    std::vector<wire::KeyFile> nodes;  // in the order of their names as given
    wire::KeyFile root;
};

[[nodiscard]] ClusterKeys make_cluster_keys(const std::vector<std::string>& names,
                                            const std::vector<std::string>& endpoints);

}  // namespace kvbus::client
