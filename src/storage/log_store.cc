#include "storage/log_store.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>

#include "base/check.h"
#include "storage/durable_mark.h"
#include "storage/errors.h"
#include "storage/log/beginning.h"
#include "storage/log/entry_reader.h"
#include "storage/restore.h"
#include "storage/rocks.h"
#include "storage/rocks_errors.h"
#include "storage/space/reserve.h"
#include "storage/wal/torn_end.h"

namespace kvbus::storage {
namespace {

constexpr std::size_t batch_bytes_kept = 4 << 20;  // of memory, from one batch to the next

rocksdb::Slice slice(const LogKey& key) {
    return {key.data(), key.size()};
}

rocksdb::FlushOptions in_background() {
    rocksdb::FlushOptions options;
    options.wait = false;
    options.allow_write_stall = true;  // it does not come to that: see memtables_max
    return options;
}

}  // namespace

struct LogStore::State {
    State(DurableMark mark, std::unique_ptr<Rocks> rocks, const Loaded& loaded)
        : mark_(std::move(mark)),
          rocks_(std::move(rocks)),
          start_(loaded.start),
          hard_state_(loaded.recovered.hard_state),
          end_(loaded.end),
          map_(loaded.map) {
        if (loaded.recovered.snapshot) snapshot_ = loaded.recovered.snapshot->meta;
    }

    Result<void> write(std::span<const raft::Write> writes);
    Result<raft::EntryId> publish(const wire::SnapshotManifest& manifest, Index drop_through);
    Result<void> upgrade();
    Result<void> begin_purge();
    Result<Purged> finish_purge();
    [[nodiscard]] Result<std::vector<raft::Entry>> read(const raft::LogFetch& fetch) const;

    Result<void> stage(const raft::Write& write);
    Result<void> install(const raft::Write::Install& install);
    Result<void> truncate(Index from);
    void append(const raft::Entry& entry);
    void set(const raft::HardState& hard_state);
    void count(const wire::SnapshotManifest& manifest);
    void drop(Index last, const LogEnd& start);
    Result<void> begin_segment();
    void begin_run();
    void put_runs();
    Result<void> drop_files() const;
    Result<void> switch_wal() const;
    Result<void> commit_batch();
    [[nodiscard]] Result<LogEnd> end_at(Index index) const;
    [[nodiscard]] bool is_wal_only() const { return !map_.empty(); }
    [[nodiscard]] std::string doing(std::string_view verb) const {
        return fmt::format("{} the log in {}", verb, rocks_->dir.native());
    }

    DurableMark mark_;  // outlives the database: it holds the lock
    std::unique_ptr<Rocks> rocks_;
    wire::LogStart start_;  // these five as they will be once batch_ is durable
    raft::HardState hard_state_;
    LogEnd end_;
    LogMap map_;
    std::optional<raft::SnapshotMeta> snapshot_;
    std::vector<wire::SnapshotManifest> loaded_;  // may be installed
    rocksdb::WriteBatch batch_;
    const std::size_t empty_batch_bytes_ = batch_.GetDataSize();
    std::string record_;
    std::uint64_t syncs_ = 0;
    std::uint64_t first_purged_segment_ = 0;  // The last begin_purge() has begun this one.
    Index last_before_purge_;                 // The log ended here then.
    bool failed_ = false;
};

Result<LogStore::Opened> LogStore::open(const StoreOptions& options, const Apply& apply) {
    if (auto made = make_data_dir(options.dir); !made.ok()) return made.error();
    const auto unused = is_unused(options.dir);
    auto mark = DurableMark::open(options.dir);
    if (!mark.ok()) return mark.error();
    const bool create = mark->sequence() == 0;
    // A first start that was cut short leaves it at zero too, so that alone does not tell.
    const bool is_new = create && unused.ok() && *unused;
    if (create && !options.newcomer && !options.identity.node)
        return Error{Code::invalid_argument, options.dir.native() + ": no member ever ran with that"};
    auto beginning = create ? beginning_of(options) : Beginning{.configured = options.identity};
    if (!beginning.ok() && is_new) mark->remove();
    if (!beginning.ok()) return beginning.error();
    beginning->provisional = options.provisional;
    beginning->other_identities = options.other_identities;
    if (auto cut = cut_torn_end(options.dir, mark->sequence()); !cut.ok()) return cut.error();
    auto rocks = Rocks::open(options.dir, create, options.disk_free_min);
    if (!rocks.ok()) return rocks.error();
    rocksdb::DB& db = *(*rocks)->db;
    if (const std::uint64_t found = db.GetLatestSequenceNumber(); found < mark->sequence())
        return end_missing(options.dir, found, mark->sequence());
    const auto identity = settle_identity(**rocks, *beginning, create);
    if (!identity.ok()) return identity.error();
    SnapshotStore snapshots(**rocks);
    auto loaded =
        load(**rocks, snapshots, {options.membership, options.machine, std::move(beginning->machine)}, apply);
    if (!loaded.ok()) return loaded.error();
    // What was found counts from now on, so it must not get lost either. And from the first start on the mark
    // is not zero, which means that there is a database.
    if (auto advanced = mark->advance(db.GetLatestSequenceNumber()); !advanced.ok()) return advanced.error();
    if (auto synced = mark->sync(); !synced.ok()) return synced.error();
    if (is_restored(options.dir)) forget_restored(options.dir);
    (*rocks)->segments.drop_if([&](std::uint64_t segment) { return !loaded->segments.contains(segment); });

    auto state = std::make_unique<State>(std::move(*mark), std::move(*rocks), *loaded);
    std::unique_ptr<LogStore> store(new LogStore(std::move(state)));
    if (store->state_->rocks_->is_upgraded()) {  // a crash may have cut the upgrade short
        if (auto upgraded = store->upgrade(); !upgraded.ok()) return upgraded.error();
    }
    snapshots.remove_all_but(store->snapshot());
    return Opened{std::move(store), std::move(snapshots), std::move(loaded->recovered), *identity, is_new};
}

void LogStore::discard(std::unique_ptr<LogStore> store) {
    State& state = *store->state_;
    const std::filesystem::path dir = state.rocks_->dir;
    state.rocks_.reset();
    Rocks::destroy(dir);
    Reserve::remove(dir);
    state.mark_.remove();  // last: its lock has kept others out
}

LogStore::LogStore(std::unique_ptr<State> state) : state_(std::move(state)) {}
LogStore::~LogStore() = default;

Result<void> LogStore::write(std::span<const raft::Write> writes) {
    return state_->write(writes);
}
Result<raft::EntryId> LogStore::publish(const wire::SnapshotManifest& manifest, Index drop_through) {
    return state_->publish(manifest, drop_through);
}
Result<void> LogStore::upgrade() {
    return state_->upgrade();
}
Result<void> LogStore::begin_purge() {
    return state_->begin_purge();
}
Result<LogStore::Purged> LogStore::finish_purge() {
    return state_->finish_purge();
}
void LogStore::keep_spares(bool keeps) {
    state_->rocks_->segments.keep_spares(keeps);
}
bool LogStore::keeps_spares() const {
    return state_->rocks_->segments.keeps_spares();
}
void LogStore::loaded(const wire::SnapshotManifest& manifest) {
    std::erase_if(state_->loaded_, [this](const wire::SnapshotManifest& earlier) {
        return earlier.meta.last.index <= state_->hard_state_.commit;  // it will not be installed any more
    });
    state_->loaded_.push_back(manifest);
}
std::optional<std::uint64_t> LogStore::snapshot() const {
    if (!state_->snapshot_) return std::nullopt;
    return state_->snapshot_->id;
}
Result<std::vector<raft::Entry>> LogStore::read(const raft::LogFetch& fetch) const {
    return state_->read(fetch);
}
const std::filesystem::path& LogStore::dir() const {
    return state_->rocks_->dir;
}

DiskFigures LogStore::measure() {
    state_->rocks_->reserve.shrink_if_upgraded();
    state_->rocks_->reserve.keep();
    if (!keeps_spares()) state_->rocks_->segments.give_up_spares();
    DiskFigures figures = storage::measure(state_->rocks_->dir);
    figures.free = state_->rocks_->reserve.free_beside(figures.free);
    return figures;
}
FreeSpace LogStore::free_space() const {
    return state_->rocks_->reserve.free_beside(free_space_of(state_->rocks_->dir));
}
std::uint64_t LogStore::syncs() const {
    return state_->syncs_;
}

Result<void> LogStore::State::write(std::span<const raft::Write> writes) {
    KV_CHECK(!failed_, "a write after one that failed");
    failed_ = true;  // until it is known to have succeeded
    for (const raft::Write& write : writes) {
        if (auto staged = stage(write); !staged.ok()) return staged;
    }
    if (auto committed = commit_batch(); !committed.ok()) return committed;
    const bool installed =
        std::ranges::any_of(writes, [](const auto& write) { return write.install.has_value(); });
    if (installed) {
        if (auto dropped = drop_files(); !dropped.ok()) return dropped;
    } else if (stored_size(rocks_->segments.end().offset) >= segment_bytes) {
        if (auto switched = switch_wal(); !switched.ok()) return switched;
    }
    failed_ = false;
    return {};
}

Result<void> LogStore::State::upgrade() {
    KV_CHECK(!failed_, "an upgrade after a write that failed");
    if (is_wal_only()) return {};
    failed_ = true;
    if (auto upgraded = rocks_->upgrade(); !upgraded.ok()) return upgraded;
    if (auto begun = begin_segment(); !begun.ok()) return begun;
    failed_ = false;
    return {};
}

// The next entry is the first one of a segment, and of a run.
Result<void> LogStore::State::begin_segment() {
    const std::uint64_t before = rocks_->segments.end().segment;
    set(hard_state_);  // RocksDB begins a new write-ahead log only when there is something to flush
    if (auto committed = commit_batch(); !committed.ok()) return committed;
    const std::vector families{rocks_->log.get(), rocks_->meta.get()};
    rocksdb::Status status = rocks_->db->Flush(in_background(), families);
    if (status.IsTryAgain()) status = rocks_->db->Flush({}, families);
    if (!status.ok()) return rocksdb_error(rocks_->dir, doing("flush"), status);
    KV_CHECK(rocks_->segments.end().segment > before, "RocksDB began no segment");
    begin_run();
    return commit_batch();
}

// A recycled segment would keep its old entries behind the new ones.
Result<void> LogStore::State::begin_purge() {
    KV_CHECK(!failed_, "a purge after a write that failed");
    rocks_->segments.keep_spares(false);
    if (auto upgraded = upgrade(); !upgraded.ok()) return upgraded;
    failed_ = true;
    rocks_->segments.give_up_spares();
    if (auto begun = begin_segment(); !begun.ok()) return begun;
    first_purged_segment_ = rocks_->segments.end().segment;
    last_before_purge_ = end_.id.index;
    failed_ = false;
    return {};
}

Result<LogStore::Purged> LogStore::State::finish_purge() {
    KV_CHECK(!failed_ && snapshot_, "a purge that cannot succeed");
    failed_ = true;
    // Later entries stay for a follower that is behind.
    if (const Index last = std::min(snapshot_->last.index, last_before_purge_);
        last > start_.previous.index) {
        auto start = end_at(last);
        if (!start.ok()) return start.error();
        drop(last, *start);
    } else {
        put_runs();  // forgets the runs before the one that begin_purge() has begun
    }
    if (auto committed = commit_batch(); !committed.ok()) return committed.error();
    if (auto dropped = drop_files(); !dropped.ok()) return dropped.error();
    // The entries from below level 5 are in tables, of which RocksDB would keep the newest for long.
    if (std::uint64_t bytes = 0;
        rocks_->db->GetIntProperty(rocks_->log.get(), rocksdb::DB::Properties::kLiveSstFilesSize, &bytes) &&
        bytes > 0) {
        rocksdb::CompactRangeOptions whole;
        whole.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
        const auto status = rocks_->db->CompactRange(whole, rocks_->log.get(), nullptr, nullptr);
        if (!status.ok()) return rocksdb_error(rocks_->dir, doing("purge"), status);
    }
    rocks_->segments.give_up_spares();
    remove_cut_copies(rocks_->dir);
    if (auto synced = sync_directory(rocks_->dir); !synced.ok()) return synced.error();
    failed_ = false;
    return Purged{start_.previous, rocks_->segments.first_from(0) >= first_purged_segment_};
}

// The entries after end_ are those that are appended from now on. The batch must not hold any.
void LogStore::State::begin_run() {
    map_.begin_run({end_.id.index + 1, rocks_->segments.end()});
    put_runs();
}

void LogStore::State::put_runs() {
    map_.drop_before(start_.previous.index + 1);
    wire::encode_log_runs(record_, map_.runs());
    batch_.Put(rocks_->meta.get(), runs_key, record_);
}

Result<void> LogStore::State::stage(const raft::Write& write) {
    // These two look at entries that may still be in the batch. They are rare: one more sync is cheaper than
    // to remember chains.
    if (write.install || write.truncate_from) {
        if (auto committed = commit_batch(); !committed.ok()) return committed;
    }
    if (write.install) {
        if (auto installed = install(*write.install); !installed.ok()) return installed;
    }
    const Index old_last = end_.id.index;
    if (write.truncate_from) {
        if (auto truncated = truncate(*write.truncate_from); !truncated.ok()) return truncated;
    }
    if (write.hard_state) set(*write.hard_state);
    for (const raft::Entry& entry : write.append)
        append(entry);
    // Dropped entries that were not overwritten. Nothing is left of them, so that the next start finds no
    // gap.
    for (Index index = end_.id.index + 1; !is_wal_only() && index <= old_last; index = index + 1) {
        batch_.Delete(rocks_->log.get(), slice(log_key(index)));
    }
    KV_CHECK(hard_state_.commit <= end_.id.index, "a commit beyond the log");
    KV_CHECK(!snapshot_ || snapshot_->last.index <= hard_state_.commit, "a snapshot beyond the commit");
    return {};
}

Result<void> LogStore::State::install(const raft::Write::Install& install) {
    const auto manifest = std::ranges::find(loaded_, install.snapshot.id,
                                            [](const wire::SnapshotManifest& each) { return each.meta.id; });
    KV_CHECK(manifest != loaded_.end() && manifest->meta == install.snapshot,
             "a snapshot that was not loaded");
    const raft::EntryId last = install.snapshot.last;
    KV_CHECK(last.index > hard_state_.commit, "a snapshot of what is committed already");
    count(*manifest);
    if (!install.keeps_log) {
        // The entry is not here, so nothing is known of its chain: a new one begins.
        const LogEnd start{last, 0};
        drop(end_.id.index, start);
        end_ = start;
        if (is_wal_only()) begin_run();
        return {};
    }
    auto start = end_at(last.index);
    if (!start.ok()) return start.error();
    KV_CHECK(start->id == last, "a log that is kept has another entry than the snapshot");
    drop(last.index, *start);
    return {};
}

Result<raft::EntryId> LogStore::State::publish(const wire::SnapshotManifest& manifest, Index drop_through) {
    KV_CHECK(!failed_, "a publication after a write that failed");
    failed_ = true;
    const raft::EntryId last = manifest.meta.last;
    KV_CHECK(!snapshot_ || snapshot_->last.index < last.index, "a snapshot older than the one that counts");
    KV_CHECK(drop_through <= last.index && last.index <= end_.id.index,
             "a snapshot of what is not in the log");
    const auto at_last = end_at(last.index);
    if (!at_last.ok()) return at_last.error();
    KV_CHECK(at_last->id == last, "the snapshot's last entry is another in the log");

    count(manifest);
    // What was applied is committed, though the disk may not have been told yet.
    if (hard_state_.commit < last.index) set({hard_state_.term, hard_state_.vote, last.index});
    if (drop_through > start_.previous.index) {
        auto start = end_at(drop_through);
        if (!start.ok()) return start.error();
        drop(drop_through, *start);
    }
    if (auto committed = commit_batch(); !committed.ok()) return committed.error();
    if (auto dropped = drop_files(); !dropped.ok()) return dropped.error();
    failed_ = false;
    return start_.previous;
}

void LogStore::State::count(const wire::SnapshotManifest& manifest) {
    snapshot_ = manifest.meta;
    wire::encode_manifest(record_, manifest);
    batch_.Put(rocks_->meta.get(), snapshot_key, record_);
}

// Drops all entries up to `last`; the log begins after `start` then.
void LogStore::State::drop(Index last, const LogEnd& start) {
    KV_CHECK(start.id.index >= start_.previous.index, "a log that begins earlier than before");
    if (!map_.seek(start_.previous.index + 1)) {  // the log begins in the table
        const Index end = map_.seek(last + 1) ? Index{std::numeric_limits<std::uint64_t>::max()} : last + 1;
        batch_.DeleteRange(rocks_->log.get(), slice(log_key(Index{})), slice(log_key(end)));
    }
    start_ = {start.id, start.chain};
    wire::encode_log_start(record_, start_);
    batch_.Put(rocks_->meta.get(), start_key, record_);
    if (is_wal_only()) put_runs();
}

// Gives back the space of what was dropped, as far as it costs no copying: whole files, and the WAL. Nothing
// depends on it.
Result<void> LogStore::State::drop_files() const {
    if (is_wal_only()) {
        const std::uint64_t first = map_.runs().front().position.segment;
        rocks_->segments.trim_spares();  // the log has not needed them since the last snapshot
        rocks_->segments.drop_if([&](std::uint64_t segment) { return segment < first; });
    }
    const LogKey end = log_key(start_.previous.index + 1);
    const rocksdb::Slice end_slice = slice(end);
    const auto status =
        rocksdb::DeleteFilesInRange(rocks_->db.get(), rocks_->log.get(), nullptr, &end_slice, false);
    if (!status.ok()) return rocksdb_error(rocks_->dir, doing("shorten"), status);
    // A segment is ended early only when it holds dropped entries, so that the next snapshot frees it.
    const bool begins_earlier =
        is_wal_only() && map_.runs().front().position.segment < rocks_->segments.end().segment;
    return begins_earlier ? Result<void>{} : switch_wal();
}

// RocksDB begins a new write-ahead log with each flush. None is begun while the last one is under way.
Result<void> LogStore::State::switch_wal() const {
    rocksdb::DB& db = *rocks_->db;
    rocksdb::Status status;
    for (rocksdb::ColumnFamilyHandle* family : {rocks_->log.get(), rocks_->meta.get()}) {
        std::uint64_t being_flushed = 0;
        db.GetIntProperty(family, rocksdb::DB::Properties::kNumImmutableMemTable, &being_flushed);
        if (status.ok() && being_flushed == 0) status = db.Flush(in_background(), family);
        if (status.IsTryAgain()) status = {};  // RocksDB has enough to do
    }
    if (!status.ok()) return rocksdb_error(rocks_->dir, doing("flush"), status);
    return {};
}

// The entry at `index` with its chain, or what stands before the first. It must not be in the batch.
Result<LogEnd> LogStore::State::end_at(Index index) const {
    if (index == start_.previous.index) return LogEnd{start_.previous, start_.chain};
    auto record = read_log_record(*rocks_, map_, index);
    if (!record.ok()) return record.error();
    return LogEnd{record->entry.id, record->chain};
}

// Takes the end of the log back to the entry before `from`.
Result<void> LogStore::State::truncate(Index from) {
    KV_CHECK(from > hard_state_.commit && from > start_.previous.index, "a committed entry would be dropped");
    KV_CHECK(from <= end_.id.index + 1, "a truncation beyond the end");
    auto end = end_at(from - 1);
    if (!end.ok()) return end.error();
    end_ = *end;
    if (is_wal_only()) begin_run();
    return {};
}

void LogStore::State::append(const raft::Entry& entry) {
    KV_CHECK(entry.id.index == end_.id.index + 1, "a gap in the log");
    KV_CHECK(entry.id.term && entry.id.term >= end_.id.term, "terms that fall");
    KV_CHECK(entry.id.term <= hard_state_.term, "an entry of a term that is not stored");
    end_ = {entry.id, wire::chain_hash(end_.chain, entry)};
    wire::encode_log_record(record_, entry, end_.chain);
    if (is_wal_only()) {
        map_.note(entry.id.index, rocks_->segments.end());
        put_wal_entry(batch_, entry.id.index, record_);
    } else {
        batch_.Put(rocks_->log.get(), slice(log_key(entry.id.index)), record_);
    }
}

void LogStore::State::set(const raft::HardState& hard_state) {
    KV_CHECK(hard_state.term >= hard_state_.term, "a term that falls");
    KV_CHECK(hard_state.commit >= hard_state_.commit, "a commit that falls");
    KV_CHECK(hard_state.term > hard_state_.term || !hard_state_.vote || hard_state.vote == hard_state_.vote,
             "a second vote in one term");
    hard_state_ = hard_state;
    wire::encode_hard_state(record_, hard_state_);
    batch_.Put(rocks_->meta.get(), hard_state_key, record_);
}

Result<void> LogStore::State::commit_batch() {
    if (batch_.GetDataSize() == empty_batch_bytes_) return {};
    // This key also gives the batch a sequence number, for the durable mark: log data has none.
    if (is_wal_only()) batch_.Put(rocks_->meta.get(), last_key, slice(log_key(end_.id.index)));
    rocksdb::WriteOptions synced;
    synced.sync = true;
    const rocksdb::Status status = rocks_->db->Write(synced, &batch_);
    // Whatever went wrong, a second try could succeed without the first one's bytes: the kernel forgets
    // failed pages.
    if (!status.ok()) return rocksdb_error(rocks_->dir, doing("write"), status);
    ++syncs_;
    if (batch_.GetDataSize() > batch_bytes_kept) {
        batch_ = rocksdb::WriteBatch{};
    } else {
        batch_.Clear();
    }
    // The mark may lag, as it does after any power cut.
    const Result<void> marked = mark_.advance(rocks_->db->GetLatestSequenceNumber());
    return marked || marked.error().code == Code::no_space ? Result<void>{} : marked;
}

Result<std::vector<raft::Entry>> LogStore::State::read(const raft::LogFetch& fetch) const {
    const Index last = std::min(fetch.last, end_.id.index);
    if (fetch.first <= start_.previous.index || fetch.first > last) return std::vector<raft::Entry>();
    return read_entries(*rocks_, map_, fetch.first, last, fetch.bytes_max);
}

}  // namespace kvbus::storage
