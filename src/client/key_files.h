// Key files on disk (wire/key_file.h), and making new ones. For the client, kvd and kvctl. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "wire/key_file.h"

namespace kvbus::client {

// Errors, with the path: invalid_argument, also when others can read it, or its keys do not belong together.
[[nodiscard]] Result<wire::KeyFile> read_key_file(const std::string& path);

// Durably. Errors: in_use (there is a file of that name, which stays), io.
[[nodiscard]] Result<void> write_new_file(const std::string& path, std::string_view text, unsigned mode);
[[nodiscard]] Result<void> write_key_file(const std::string& path, const wire::KeyFile& file);

// A new key pair for a user or a node of the cluster that `cluster` is a key file of.
[[nodiscard]] wire::KeyFile make_key_file(const std::string& name, const wire::KeyFile& cluster);

struct ClusterKeys {
    std::vector<wire::KeyFile> nodes;  // in the order of their names as given
    wire::KeyFile root;
};

[[nodiscard]] ClusterKeys make_cluster_keys(const std::vector<std::string>& names,
                                            const std::vector<std::string>& endpoints);

}  // namespace kvbus::client
