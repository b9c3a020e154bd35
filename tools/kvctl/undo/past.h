// Where a revert finds old values: in the cluster's history, or in a backup with its history. One thread.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "kvctl/history/old_state.h"
#include "kvctl/offsite/restore/state.h"

namespace kvbus::kvctl {

class Past {
  public:
    struct Backup {
        Revision oldest, newest;
        std::chrono::milliseconds taken;  // since 1970
        bool is_converted = false;        // A snapshot of etcd may be older than `taken`.
        ClusterId cluster;
    };

    virtual ~Past() = default;

    [[nodiscard]] virtual PageSource pages(const KeyRange& range, Revision at) = 0;
    // Visits at least the matching records of revision `at` that were replaced or deleted up to `until`. A
    // later visit of a key supersedes an earlier one, and version 0 says that the key had no record.
    [[nodiscard]] virtual Result<void> visit(const KeyFilter& filter, Revision at, Revision until,
                                             const VisitRecord& visit) = 0;
    // Returns the key's record at the beginning of the history, if it had one, and all later changes.
    [[nodiscard]] virtual Result<std::vector<WatchEvent>> versions(const std::string& key) = 0;
    // Visits at least the keys that exist, or were deleted within the history. A key may come repeatedly.
    using VisitKey = std::function<void(const std::string&)>;
    [[nodiscard]] virtual Result<void> visit_keys(const KeyFilter& filter, const VisitKey& visit) = 0;

    [[nodiscard]] virtual const Backup* backup() const { return nullptr; }
    // Of the gaps that versions() has passed over.
    [[nodiscard]] virtual std::vector<HistoryGap> gaps() const { return {}; }
};

// The source outlives the result.
[[nodiscard]] std::unique_ptr<Past> past_of_cluster(HistorySource& source);
// Each call reads the file again, and keeps only the wanted keys in memory. An error names the file.
[[nodiscard]] Result<std::unique_ptr<Past>> past_of_backup(const std::string& path);
// Needs the memory of that state.
[[nodiscard]] Result<std::unique_ptr<Past>> past_of_copy(const std::string& url,
                                                         const offsite::SourceFlags& flags);

}  // namespace kvbus::kvctl
