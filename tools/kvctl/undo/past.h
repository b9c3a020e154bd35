// Where a revert finds old values: in the cluster's history, or in a backup with its history. One thread.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <kvbus/client.h>

namespace kvbus::kvctl {

struct Past {
    struct Backup {
        Revision oldest, newest;
        std::chrono::milliseconds taken;  // since 1970
        ClusterId cluster;
    };

    std::function<Result<GetResult>(const std::string& key, const GetOptions& options)> get;
    // Returns the key's record at the compacted revision, if it had one, and all later changes.
    std::function<Result<std::vector<WatchEvent>>(const std::string& key)> versions;
    std::optional<Backup> backup{};
};

// The timeout for each part of the cluster's history.
constexpr std::chrono::seconds history_timeout{15};

// The client outlives the result.
[[nodiscard]] Past past_of_cluster(Client& client);
// Reads the whole file into memory. An error names it.
[[nodiscard]] Result<Past> past_of_backup(const std::string& path);

}  // namespace kvbus::kvctl
