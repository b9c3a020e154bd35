// Tells files from a newer RocksDB apart from damaged ones. RocksDB reports both as corruption, but the
// remedies differ: a member with newer files has lost nothing, and must not be removed. Any thread.
#pragma once

#include <filesystem>
#include <optional>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus::storage {

// `reason` says why `dir` cannot be read. Returns `unsupported` if a newer library was the last to open the
// directory, or if `reason` names a newer table format. Only that library can tell whether there is damage.
[[nodiscard]] std::optional<Error> newer_library_error(const std::filesystem::path& dir,
                                                       std::string_view reason);

}  // namespace kvbus::storage
