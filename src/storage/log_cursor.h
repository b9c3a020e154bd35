// Reads the log from one entry on, whether entries are in the table `log` or in the write-ahead log. The
// caller checks each entry's index. Owned by one thread.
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

    // Returns nothing after the last entry. Errors: damaged, io.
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
