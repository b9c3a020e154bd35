#include "storage/format/pinned_options.h"

#include <rocksdb/options.h>
#include <rocksdb/table.h>

namespace kvbus::storage {
namespace {

// A template, so that it compiles with libraries that lack these options.
void pin_newer_options(auto& options) {
    if constexpr (requires { options.write_identity_file; }) options.write_identity_file = true;
    // Adds a record type that storage/wal/fragment.h does not know.
    if constexpr (requires { options.track_and_verify_wals; }) options.track_and_verify_wals = false;
    // Recovery assumes that the newest WAL file is the one being written (storage/wal/torn_end.cc).
    if constexpr (requires { options.async_wal_precreate; }) options.async_wal_precreate = false;
    if constexpr (requires { options.reuse_manifest_on_open; }) options.reuse_manifest_on_open = false;
    if constexpr (requires { options.optimize_manifest_for_recovery; })
        options.optimize_manifest_for_recovery = false;
    if constexpr (requires { options.uniform_cv_threshold; }) options.uniform_cv_threshold = -1;
    if constexpr (requires { options.super_block_alignment_size; }) options.super_block_alignment_size = 0;
    if constexpr (requires { options.separate_key_value_in_data_block; })
        options.separate_key_value_in_data_block = false;
}

}  // namespace

rocksdb::DBOptions pinned_database_options() {
    rocksdb::DBOptions options;
    options.wal_compression = rocksdb::kNoCompression;
    options.recycle_log_file_num = 0;
    options.allow_2pc = false;
    options.atomic_flush = false;
    options.write_dbid_to_manifest = false;
    options.persist_stats_to_disk = false;
    options.file_checksum_gen_factory = nullptr;
    pin_newer_options(options);
    return options;
}

rocksdb::BlockBasedTableOptions pinned_table_options() {
    using Table = rocksdb::BlockBasedTableOptions;
    Table table;
    table.format_version = 5;
    table.checksum = rocksdb::kXXH3;
    table.index_type = Table::kBinarySearch;
    table.data_block_index_type = Table::kDataBlockBinarySearch;
    table.block_restart_interval = 16;
    table.index_block_restart_interval = 1;
    table.use_delta_encoding = true;
    table.block_align = false;
    table.filter_policy = nullptr;
    pin_newer_options(table);
    return table;
}

rocksdb::ColumnFamilyOptions pinned_family_options(const rocksdb::BlockBasedTableOptions& table) {
    rocksdb::ColumnFamilyOptions options;
    options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
    options.compression = rocksdb::kNoCompression;  // A library may be built without any given codec.
    options.bottommost_compression = rocksdb::kDisableCompressionOption;
    options.enable_blob_files = false;
    options.compaction_style = rocksdb::kCompactionStyleLevel;
    options.num_levels = 7;
    options.level_compaction_dynamic_level_bytes = false;
    return options;
}

}  // namespace kvbus::storage
