// Shows segments to RocksDB as the files of its write-ahead log: NUMBER.log stands for NUMBER.wal. When
// RocksDB deletes one, the segment stays for as long as the log needs it. Any thread.
#pragma once

#include <memory>

namespace rocksdb {
class FileSystem;
}

namespace kvbus::storage {

class Segments;

// All other files are those of `base`. `segments` outlives it.
[[nodiscard]] std::shared_ptr<rocksdb::FileSystem> with_segments(
    const std::shared_ptr<rocksdb::FileSystem>& base, Segments& segments);

}  // namespace kvbus::storage
