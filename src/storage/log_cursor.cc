#include "storage/log_cursor.h"

#include <utility>

#include <fmt/format.h>
#include <rocksdb/db.h>

#include "storage/errors.h"
#include "storage/rocks_errors.h"

namespace kvbus::storage {

LogCursor::LogCursor(const Rocks& rocks, const LogMap& map, Index first)
    : rocks_(rocks), map_(map), next_(first) {}
LogCursor::~LogCursor() = default;

Result<std::optional<StoredEntry>> LogCursor::next() {
    const Index index = std::exchange(next_, next_ + 1);
    const bool seeks = !wal_ || map_.begins_run(index);
    if (seeks) {
        const auto near = map_.seek(index);
        if (!near) return next_in_table(index);
        wal_ = std::make_unique<WalEntryReader>(rocks_.segments, near->position);
    }
    for (;;) {
        auto entry = wal_->next();
        if (!entry.ok()) return located(rocks_.dir, "", entry.error());
        const auto& found = *entry;
        if (!seeks || !found || found->index >= index) return entry;
    }
}

Result<std::optional<StoredEntry>> LogCursor::next_in_table(Index index) {
    if (table_) {
        table_->Next();
    } else {
        table_.reset(rocks_.db->NewIterator({}, rocks_.log.get()));
        const LogKey key = log_key(index);
        table_->Seek({key.data(), key.size()});
    }
    if (table_->Valid())
        return std::optional(
            StoredEntry{index_of(table_->key().ToStringView()), table_->value().ToStringView()});
    if (table_->status().ok()) return std::optional<StoredEntry>{};
    return rocksdb_error(rocks_.dir,
                         fmt::format("read entry {} of the log in {}", index.value, rocks_.dir.native()),
                         table_->status());
}

}  // namespace kvbus::storage
