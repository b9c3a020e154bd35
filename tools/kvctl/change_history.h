// All changes of a range that the cluster still holds, up to now or a revision. One thread.
#pragma once

#include <functional>
#include <vector>

#include <kvbus/client.h>

#include "kvctl/history/history_source.h"
#include "kvctl/key_range.h"

namespace kvbus::kvctl {

// The timeout for each part of the cluster's history.
constexpr std::chrono::seconds history_timeout{15};

struct HistoryRange {
    KeyRange keys;
    Revision first;                      // none: the first that is held
    Revision last;                       // none: the one of now
    std::chrono::milliseconds patience;  // for each part
    bool keys_only = false;
    bool with_previous = false;
    bool deletions_only = false;  // needs `first`
    // Without `first`, it is told of each gap after the beginning of the history.
    std::function<void(const HistoryGap&)> on_gap = [](const HistoryGap&) {};
};

// Without `first`, what was there at the beginning of the history, or at the end of a gap, comes first, as
// puts at the revisions at which it was put. Errors: compacted (with `first`, of a revision that is not
// held).
[[nodiscard]] Result<void> read_history(HistorySource& source, const HistoryRange& range,
                                        const VisitChanges& visit);

// Reads from the disks, which apply all filters of the request, and from memory what the disks lack. Changes
// from memory are filtered only by range and type. Passes over gaps, and returns the latest one.
[[nodiscard]] Result<std::optional<HistoryGap>> read_filtered_history(HistorySource& source,
                                                                      const wire::DiskHistoryRequest& request,
                                                                      const VisitChanges& visit);

// The oldest revision in memory, or none if nothing is compacted.
[[nodiscard]] Result<Revision> compacted_revision(Client& client, const std::string& readable_key);

}  // namespace kvbus::kvctl
