// Preallocates RocksDB's files, from the reserve if necessary. Other programs may fill the disk during a
// flush, and a flush that runs out of space ends the process. Any thread.
#pragma once

#include <memory>

namespace rocksdb {
class FileSystem;
}

namespace kvbus::storage {

class Reserve;

// `reserve` must outlive the result.
[[nodiscard]] std::shared_ptr<rocksdb::FileSystem> with_preallocation(Reserve& reserve);

}  // namespace kvbus::storage
