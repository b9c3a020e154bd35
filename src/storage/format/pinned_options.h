// Every RocksDB option that shapes the files on disk, set to what RocksDB 7.8 writes by default. Defaults
// change between versions of the library, but only the cluster's level may change the format. Any thread.
#pragma once

namespace rocksdb {
struct BlockBasedTableOptions;
struct ColumnFamilyOptions;
struct DBOptions;
}  // namespace rocksdb

namespace kvbus::storage {

[[nodiscard]] rocksdb::DBOptions pinned_database_options();
[[nodiscard]] rocksdb::BlockBasedTableOptions pinned_table_options();
[[nodiscard]] rocksdb::ColumnFamilyOptions pinned_family_options(
    const rocksdb::BlockBasedTableOptions& table);

}  // namespace kvbus::storage
