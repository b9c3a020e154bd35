// Keeps a damaged fragment type from misleading RocksDB's log reader, which acts on the type before it
// verifies the checksum. One flipped bit turns a type into that of a recycled log: RocksDB 9.10 then loops
// forever, and 7.8 takes it for the end of the file. One thread.
//
// Invariant: a fragment with a correct checksum is passed on unchanged, and no file is modified.
#pragma once

#include <memory>

namespace rocksdb {
class FSSequentialFile;
}

namespace kvbus::storage {

// `log` is a WAL or a manifest (fragment.h). RocksDB sees a damaged type as an ordinary checksum mismatch.
[[nodiscard]] std::unique_ptr<rocksdb::FSSequentialFile> with_type_guard(
    std::unique_ptr<rocksdb::FSSequentialFile> log);

}  // namespace kvbus::storage
