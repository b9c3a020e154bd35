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
    wire::WalPosition position;  // Locates the entry's batch. Zero for an entry in a table.
};

class WalEntryReader {
  public:
    WalEntryReader(const Segments& segments, wire::WalPosition from);
    ~WalEntryReader();
    WalEntryReader(const WalEntryReader&) = delete;
    WalEntryReader& operator=(const WalEntryReader&) = delete;

    // Returns entries as written, including truncated ones, and nothing at the end. Errors: see LogFile.
    [[nodiscard]] Result<std::optional<StoredEntry>> next();

  private:
    [[nodiscard]] Result<bool> read_batch();  // Both functions return false at the end of the segment.
    [[nodiscard]] Result<bool> read_record(std::string& record);
    [[nodiscard]] Error damage() const;

    const Segments& segments_;
    wire::WalPosition position_;  // The next fragment begins here.
    std::unique_ptr<LogFile> file_;
    std::string buffer_;
    std::string_view block_;  // Points into buffer_, from position_ to the end of the block.
    std::unique_ptr<rocksdb::WriteBatch> batch_;
    std::deque<StoredEntry> entries_;  // The records point into batch_.
};

}  // namespace kvbus::storage
