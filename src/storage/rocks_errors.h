// The errors of RocksDB, in the words of errors.h.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include <kvbus/error.h>

namespace rocksdb {
class Status;
}

namespace kvbus::storage {

// RocksDB failed while `doing`. The status must not be ok.
[[nodiscard]] Error rocksdb_error(const std::filesystem::path& dir, std::string_view doing,
                                  const rocksdb::Status& status);

// RocksDB's texts may hold anything; ours are one line.
[[nodiscard]] std::string one_line(std::string text);

}  // namespace kvbus::storage
