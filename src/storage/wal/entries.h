// Entries in the write-ahead log alone. RocksDB writes the "log data" of a batch there and to no memtable.
// Each entry is one item of log data: its record (wire/log_record.h), and then its index.
//
// RocksDB's own reader of that log, GetUpdatesSince(), begins each read at the start of a file. This one
// begins at any position. Owned by one thread at a time.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "storage/wal/log_file.h"
#include "wire/log_runs.h"

namespace rocksdb {
class WriteBatch;
}

namespace kvbus::storage {

class Segments;

// Adds an entry to the batch, and uses up `record`.
void put_wal_entry(rocksdb::WriteBatch& batch, Index index, std::string& record);

struct StoredEntry {
    Index index;
    std::string_view record;     // valid until the next one is read
    wire::WalPosition position;  // of its batch; none when it stands in a table
};

class WalEntryReader {
  public:
    WalEntryReader(const Segments& segments, wire::WalPosition from);
    ~WalEntryReader();
    WalEntryReader(const WalEntryReader&) = delete;
    WalEntryReader& operator=(const WalEntryReader&) = delete;

    // In the order of writing, so also entries that were truncated later. Nothing after the last one.
    // Errors: as of LogFile.
    [[nodiscard]] Result<std::optional<StoredEntry>> next();

  private:
    [[nodiscard]] Result<bool> read_batch();  // these two are false at the end of the segment
    [[nodiscard]] Result<bool> read_record(std::string& record);
    [[nodiscard]] Error damage() const;

    const Segments& segments_;
    wire::WalPosition position_;  // of the next fragment
    std::unique_ptr<LogFile> file_;
    std::string buffer_;
    std::string_view block_;  // in buffer_: the rest of the block, from position_ on
    std::unique_ptr<rocksdb::WriteBatch> batch_;
    std::deque<StoredEntry> entries_;  // in batch_
};

}  // namespace kvbus::storage
