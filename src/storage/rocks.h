// The database under the log: RocksDB with its column families and our settings. Internal to storage.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "base/ids.h"
#include "storage/space/reserve.h"
#include "storage/wal/segments.h"

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
class Env;
}  // namespace rocksdb

namespace kvbus::storage {

// Keys of `meta`.
constexpr std::string_view identity_key = "identity";
constexpr std::string_view hard_state_key = "hard_state";
constexpr std::string_view start_key = "start";
constexpr std::string_view members_key = "members";    // before the first entry and without a snapshot
constexpr std::string_view snapshot_key = "snapshot";  // the manifest of the one that counts
constexpr std::string_view runs_key = "runs";  // from level 5 on: where the entries stand (wire/log_runs.h)
constexpr std::string_view last_key = "last";  // and the index of the last one, as a LogKey

// Keys of `log`: the index, most significant byte first, so that byte order is log order.
using LogKey = std::array<char, sizeof(std::uint64_t)>;
[[nodiscard]] LogKey log_key(Index index);
[[nodiscard]] Index index_of(std::string_view key);  // zero when it is no such key

// Keys of `chunks`: storage/snapshot/snapshot_tables.h.
[[nodiscard]] std::string chunk_key(std::uint64_t snapshot, std::uint64_t serial);

// Small: it costs its size in memory, twice while it is flushed, and as much of the WAL is read at the next
// start. A larger one would save the flush of what a snapshot lets go before; but a log is as large as the
// machine by then.
constexpr std::size_t memtable_bytes = 16 << 20;
// The next segment is begun at this size, so that a file of the reserve has room for either.
constexpr std::size_t segment_bytes = 17 << 20;

// An open database; closed when destroyed.
struct Rocks {
    std::filesystem::path dir;
    Reserve reserve;
    Segments segments;
    std::unique_ptr<rocksdb::Env> env;
    std::unique_ptr<rocksdb::DB> db;
    std::unique_ptr<rocksdb::ColumnFamilyHandle> log;     // index -> record, below level 5
    std::unique_ptr<rocksdb::ColumnFamilyHandle> meta;    // the keys above
    std::unique_ptr<rocksdb::ColumnFamilyHandle> unused;  // the one that RocksDB insists on
    std::unique_ptr<rocksdb::ColumnFamilyHandle> chunks;  // of snapshots; only when is_upgraded()

    // To the format of level 5, for good: older releases no longer open the database, and its next
    // write-ahead log is a segment.
    [[nodiscard]] Result<void> upgrade();
    [[nodiscard]] bool is_upgraded() const { return segments.is_enabled(); }  // any thread

    // Opens what is there. Creates it only if told to: over a database that lost its files, RocksDB would
    // make a new one and delete the rest.
    // `disk_free_min`: see storage/space/reserve.h.
    [[nodiscard]] static Result<std::unique_ptr<Rocks>> open(const std::filesystem::path& dir, bool create,
                                                             std::uint64_t disk_free_min = 0);

    // The number of the last write before any damage, in one that is closed. Changes nothing. Errors:
    // io; damaged, also when those writes rely on a table or a family that the manifest does not list.
    [[nodiscard]] static Result<std::uint64_t> last_whole_write(const std::filesystem::path& dir);

    // Deletes the files of one that is closed, and no others.
    static void destroy(const std::filesystem::path& dir);

    Rocks(const std::filesystem::path& dir, std::uint64_t disk_free_min);
    ~Rocks();
    Rocks(const Rocks&) = delete;
    Rocks& operator=(const Rocks&) = delete;
};

}  // namespace kvbus::storage
