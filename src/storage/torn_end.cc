#include "storage/torn_end.h"

#include <algorithm>
#include <fstream>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "base/log.h"
#include "storage/errors.h"
#include "storage/rocks.h"
#include "storage/wal/log_file.h"
#include "storage/wal_end.h"

namespace kvbus::storage {
namespace {

namespace fs = std::filesystem;

// The newest file of the write-ahead log. One is begun when all before are synced, so a record that was under
// way can be in no other. Empty when there is none.
fs::path newest_wal(const fs::path& dir) {
    fs::path newest;
    std::optional<std::uint64_t> highest;
    std::error_code error;
    for (fs::directory_iterator file(dir, error), end; !error && file != end; file.increment(error)) {
        const auto number = std::max(file_number(file->path(), plain_wal_extension),
                                     file_number(file->path(), segment_extension));
        if (number <= highest) continue;
        highest = number;
        newest = file->path();
    }
    return newest;
}

void tell(const fs::path& dir, std::size_t size, const fs::path& file) {
    log_warn(
        fmt::format("the last write to {} in {} was under way when the power failed or the process was "
                    "killed, and is there in part only; nobody was told that it is stored, and its {} "
                    "bytes are cut off",
                    file.filename().native(), dir.native(), size));
}

Result<void> cut_manifest(const fs::path& dir, std::uint64_t durable) {
    std::string name;
    std::getline(std::ifstream(dir / "CURRENT"), name);
    const auto file = LogFile::open(dir / name);
    std::string buffer;
    const auto bytes = file.ok() ? file->read_all(buffer) : file.error();
    const auto begin = bytes.ok() ? torn_end_of_manifest(*bytes) : std::nullopt;
    if (!begin) return {};  // what else may be wrong is RocksDB's to find
    const std::string end(bytes->substr(*begin));
    if (auto cut = file->cut(*begin); !cut.ok()) return cut;
    const auto found = Rocks::last_whole_write(dir);
    if (found.ok() && *found >= durable) {
        tell(dir, end.size(), name);
        return {};
    }
    if (auto added = file->file().write(end, *begin); !added.ok()) return added;
    if (auto synced = file->file().sync(); !synced.ok()) return synced;
    return found.ok() ? end_missing(dir, *found, durable) : found.error();
}

Result<void> cut_wal(const fs::path& dir, std::uint64_t durable) {
    const fs::path path = newest_wal(dir);
    if (path.empty()) return {};
    const auto file = LogFile::open(path);
    if (!file.ok()) return file.error();
    std::string buffer;
    const auto bytes = file->read_all(buffer);
    if (!bytes.ok()) return located(dir, "", bytes.error());
    const WalEnd end = end_of_wal(*bytes, durable, file->atomic_bytes());
    if (end.last == LastRecord::whole && path.extension() != segment_extension) return {};
    if (end.last == LastRecord::damaged) {
        return damaged(dir, fmt::format("the record at byte {} of {} is not what was written", end.begin,
                                        path.filename().native()));
    }
    const auto found = Rocks::last_whole_write(dir);
    if (!found.ok()) return found.error();
    if (*found < durable) return end_missing(dir, *found, durable);
    if (end.last == LastRecord::whole) {
        if (auto cut = file->cut(bytes->size()); !cut.ok()) return cut;
        return file->rewrite(end.begin);
    }

    const std::size_t size = bytes->size() - end.begin;
    if (auto cut = file->cut(end.begin); !cut.ok()) return cut;
    tell(dir, size, path);
    return {};
}

}  // namespace

Result<void> cut_torn_end(const fs::path& dir, std::uint64_t durable) {
    std::error_code error;
    if (!fs::exists(dir / "CURRENT", error)) return {};
    if (auto cut = cut_manifest(dir, durable); !cut.ok()) return cut;
    return cut_wal(dir, durable);
}

}  // namespace kvbus::storage
