#include "storage/wal/entries.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <rocksdb/write_batch.h>

#include "storage/rocks.h"
#include "storage/wal/fragment.h"
#include "storage/wal/segments.h"

namespace kvbus::storage {
namespace {

// Ignores the keys of a batch.
struct LogDataCollector final : rocksdb::WriteBatch::Handler {
    using Slice = rocksdb::Slice;
    rocksdb::Status PutCF(std::uint32_t, const Slice&, const Slice&) override { return {}; }
    rocksdb::Status DeleteCF(std::uint32_t, const Slice&) override { return {}; }
    rocksdb::Status DeleteRangeCF(std::uint32_t, const Slice&, const Slice&) override { return {}; }
    void LogData(const Slice& item) override { items.push_back(item.ToStringView()); }

    std::vector<std::string_view> items;
};

}  // namespace

void put_wal_entry(rocksdb::WriteBatch& batch, Index index, std::string& record) {
    const LogKey key = log_key(index);
    batch.PutLogData(record.append(key.data(), key.size()));
}

WalEntryReader::WalEntryReader(const Segments& segments, wire::WalPosition from)
    : segments_(segments), position_(from) {}
WalEntryReader::~WalEntryReader() = default;

Result<std::optional<StoredEntry>> WalEntryReader::next() {
    while (entries_.empty()) {
        if (!file_) {
            const auto segment = segments_.first_from(position_.segment);
            if (!segment) return std::optional<StoredEntry>{};
            position_ = std::max(position_, {*segment, 0});
            auto file = LogFile::open(segments_.path_of(*segment));
            if (!file.ok()) return file.error();
            file_ = std::make_unique<LogFile>(std::move(*file));
        }
        const auto found = read_batch();
        if (!found.ok()) return found.error();
        if (*found) continue;
        file_.reset();
        position_ = {position_.segment + 1, 0};
    }
    const StoredEntry entry = entries_.front();
    entries_.pop_front();
    return std::optional(entry);
}

Result<bool> WalEntryReader::read_batch() {
    const wire::WalPosition begin = position_;
    std::string record;
    if (batch_) record.reserve(batch_->GetDataSize());
    if (auto found = read_record(record); !found.ok() || !*found) return found;
    batch_ = std::make_unique<rocksdb::WriteBatch>(std::move(record));
    LogDataCollector collector;
    if (!batch_->Iterate(&collector).ok()) return damage();
    for (const std::string_view item : collector.items) {
        if (item.size() < sizeof(LogKey)) return damage();
        const std::size_t size = item.size() - sizeof(LogKey);
        entries_.push_back({index_of(item.substr(size)), item.substr(0, size), begin});
    }
    return true;
}

Result<bool> WalEntryReader::read_record(std::string& record) {
    std::uint64_t& at = position_.offset;
    for (bool is_first = true;; is_first = false) {
        if (end_of_block(at) - at < Fragment::header_bytes) {
            at = end_of_block(at);
            block_ = {};
        }
        if (block_.empty()) {
            const auto block = file_->read(at, end_of_block(at) - at, buffer_);
            if (!block.ok()) return block.error();
            block_ = *block;
        }
        if (block_.empty() && is_first) return false;
        if (block_.size() < Fragment::header_bytes) return damage();
        const Fragment fragment(block_, 0);
        const bool fits = is_first ? fragment.begins_record() : fragment.continues_record();
        if (!fits || fragment.end > block_.size() || !fragment.has_valid_checksum()) return damage();
        record += fragment.data();
        block_.remove_prefix(fragment.end);
        at += fragment.end;
        if (fragment.ends_record()) return true;
    }
}

Error WalEntryReader::damage() const {
    return {Code::damaged,
            fmt::format("the record at byte {} of {} is not what was written", position_.offset,
                        log_file_name(position_.segment, segment_extension))};
}

}  // namespace kvbus::storage
