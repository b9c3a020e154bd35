// Reads the log from one entry on, wherever its entries stand: in the table `log`, or in runs of the
// write-ahead log. The caller checks that each entry is the one that it expects. Owned by one thread.
#pragma once

#include <memory>
#include <optional>

#include "storage/rocks.h"
#include "storage/wal/entries.h"
#include "storage/wal/log_map.h"

namespace rocksdb {
class Iterator;
}

namespace kvbus::storage {

class LogCursor {
  public:
    LogCursor(const Rocks& rocks, const LogMap& map, Index first);
    ~LogCursor();
    LogCursor(const LogCursor&) = delete;
    LogCursor& operator=(const LogCursor&) = delete;

    // Nothing after the last one. Errors: damaged, io.
    [[nodiscard]] Result<std::optional<StoredEntry>> next();

  private:
    [[nodiscard]] Result<std::optional<StoredEntry>> next_in_table(Index index);

    const Rocks& rocks_;
    const LogMap& map_;
    Index next_;
    std::unique_ptr<rocksdb::Iterator> table_;
    std::unique_ptr<WalEntryReader> wal_;
};

}  // namespace kvbus::storage
