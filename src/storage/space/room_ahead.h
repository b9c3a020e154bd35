// RocksDB's files, with room on the disk before anything is written to them: a flush that fails for lack of
// space ends the process, and others may fill the disk while it runs. When there is none, it comes
// from the reserve. Any thread.
#pragma once

#include <memory>

namespace rocksdb {
class FileSystem;
}

namespace kvbus::storage {

class Reserve;

// `reserve` outlives it.
[[nodiscard]] std::shared_ptr<rocksdb::FileSystem> make_room_ahead(Reserve& reserve);

}  // namespace kvbus::storage
