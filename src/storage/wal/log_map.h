// Finds an entry in the write-ahead log. The runs (wire/log_runs.h) are stored. The seek points within them
// are in memory only, and spare a reader the way from the start of a run. Pure.
//
// Invariant: positions never fall as indexes rise; each run begins at a seek point; entries before the
// first run are in the table `log`, from before level 5.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "wire/log_runs.h"

namespace kvbus::storage {

class LogMap {
  public:
    // Entries from run.first on are replaced by those that are written next.
    void begin_run(const wire::LogRun& run);
    // Call it for each entry in order, with the position of its batch.
    void note(Index index, wire::WalPosition batch);
    // Entries before this one will not be read again.
    void drop_before(Index first);

    // Returns the position from which to search for this entry, or nothing if the entry is in the table.
    [[nodiscard]] std::optional<wire::LogRun> seek(Index index) const;
    [[nodiscard]] bool begins_run(Index index) const;
    [[nodiscard]] std::vector<wire::LogRun> runs() const;
    [[nodiscard]] bool empty() const { return points_.empty(); }  // All entries are then in the table.

  private:
    struct Point {
        wire::WalPosition position;
        bool begins_run = false;
    };
    std::map<Index, Point> points_;
};

}  // namespace kvbus::storage
