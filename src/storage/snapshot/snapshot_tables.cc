#include "storage/snapshot/snapshot_tables.h"

#include <cstdlib>
#include <limits>
#include <memory>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/file_system.h>
#include <rocksdb/sst_file_writer.h>

#include "base/clock.h"
#include "base/log.h"
#include "storage/file.h"
#include "storage/rocks.h"
#include "storage/rocks_errors.h"
#include "wire/big_endian.h"
#include "wire/stored_chunk.h"

namespace kvbus::storage {
namespace {

constexpr std::uint64_t number_max = std::numeric_limits<std::uint64_t>::max();
// No snapshot has this id. Every release removes the files of unknown snapshots at its start.
constexpr std::uint64_t spare_id = 0;
constexpr std::size_t table_write_bytes = 256 << 10;  // A sync of the log may wait behind one such write.

Error table_error(const Rocks& rocks, std::string_view verb, const rocksdb::Status& status) {
    if (status.IsCorruption())
        return {Code::damaged, "a table of the snapshot: " + one_line(status.ToString())};
    return rocksdb_error(rocks.dir, fmt::format("{} a snapshot in {}", verb, rocks.dir.native()), status);
}

class TableFile final : public rocksdb::FSWritableFileOwnerWrapper {
  public:
    TableFile(std::unique_ptr<rocksdb::FSWritableFile> file, const std::function<void()>& after_write)
        : FSWritableFileOwnerWrapper(std::move(file)), after_write_(after_write) {}

    using FSWritableFileOwnerWrapper::PositionedAppend;
    rocksdb::IOStatus PositionedAppend(const rocksdb::Slice& data, std::uint64_t offset,
                                       const rocksdb::IOOptions& options,
                                       rocksdb::IODebugContext* debug) override {
        rocksdb::IOStatus status = target()->PositionedAppend(data, offset, options, debug);
        if (after_write_) after_write_();
        return status;
    }

  private:
    const std::function<void()>& after_write_;
};

class TableFileSystem final : public rocksdb::FileSystemWrapper {
  public:
    explicit TableFileSystem(const std::function<void()>& after_write)
        : FileSystemWrapper(FileSystem::Default()), after_write_(after_write) {}

    [[nodiscard]] const char* Name() const override { return "TableFileSystem"; }
    // Writes over a file that exists, where RocksDB would truncate it first.
    rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSWritableFile>* file,
                                      rocksdb::IODebugContext* debug) override {
        rocksdb::IOStatus status = target()->ReuseWritableFile(name, name, options, file, debug);
        if (status.ok()) *file = std::make_unique<TableFile>(std::move(*file), after_write_);
        return status;
    }

  private:
    const std::function<void()>& after_write_;
};

// A table is read from its end, and a spare may have been longer.
Result<void> cut_table_at(const std::filesystem::path& path, std::uint64_t bytes) {
    const auto file = File::open(path, O_WRONLY);
    const auto size = file.ok() ? file->size() : file.error();
    if (!size.ok()) return size.error();
    if (*size == bytes) return {};
    if (auto cut = file->truncate(bytes); !cut.ok()) return cut;
    return file->sync();
}

// Empty when RocksDB has none.
std::filesystem::path first_table_of(const Rocks& rocks, std::uint64_t snapshot) {
    rocksdb::ColumnFamilyMetaData family;
    rocks.db->GetColumnFamilyMetaData(rocks.chunks.get(), &family);
    for (const rocksdb::LevelMetaData& level : family.levels)
        for (const rocksdb::SstFileMetaData& table : level.files)
            if (table.smallestkey == chunk_key(snapshot, 0)) return rocks.dir / table.relative_filename;
    return {};
}

}  // namespace

struct SnapshotTables::Snapshot {
    static constexpr std::size_t listed_bytes = wire::chunk_header_bytes + sizeof(std::uint64_t);
    struct Place {
        wire::ChunkHeader header;
        std::uint64_t serial = 0;
    };

    [[nodiscard]] std::string encode_list() const {
        std::string list;
        for (const auto& [name, place] : chunks) {
            const wire::ChunkHeaderBytes header = wire::encode_chunk_header(place.header);
            list.append(header.data(), header.size()).append(sizeof place.serial, '\0');
            wire::store_big_endian(list.data() + list.size() - sizeof place.serial, place.serial);
        }
        return list;
    }

    [[nodiscard]] bool decode_list(std::uint64_t id, std::string_view list) {
        for (; list.size() >= listed_bytes; list.remove_prefix(listed_bytes)) {
            wire::ChunkHeaderBytes bytes{};
            list.copy(bytes.data(), bytes.size());
            const auto header = wire::decode_chunk_header(bytes, id);
            if (!header) return false;
            chunks[header->name] = {*header,
                                    wire::load_big_endian<std::uint64_t>(list.data() + bytes.size())};
        }
        return list.empty();
    }

    std::map<wire::ChunkName, Place> chunks;
    std::uint64_t next_serial = 0;
    bool is_own = true;  // Written by this process. An older table may be hard-linked to a copy.
    std::function<void()> after_write;  // Set only during store().
    std::unique_ptr<rocksdb::Env> env =
        rocksdb::NewCompositeEnv(std::make_shared<TableFileSystem>(after_write));
    std::unique_ptr<rocksdb::SstFileWriter> table;  // Null once the table is ingested.
};

SnapshotTables::SnapshotTables(const Rocks& rocks) : rocks_(rocks), spare_(path_of(spare_id)) {}
SnapshotTables::SnapshotTables(SnapshotTables&&) noexcept = default;
SnapshotTables::~SnapshotTables() = default;

std::filesystem::path SnapshotTables::path_of(std::uint64_t snapshot) const {
    return (rocks_.dir / wire::snapshot_file_name(snapshot)).replace_extension(snapshot_table_extension);
}

Result<bool> SnapshotTables::open(std::uint64_t id) {
    const std::unique_ptr<rocksdb::Iterator> last(rocks_.db->NewIterator({}, rocks_.chunks.get()));
    const std::string first = chunk_key(id, 0);
    last->SeekForPrev(chunk_key(id, number_max));
    if (!last->status().ok()) return table_error(rocks_, "read", last->status());
    if (!last->Valid() || last->key().compare(first) < 0) return false;
    Snapshot& snapshot = snapshots_[id];
    snapshot.is_own = false;
    if (last->key().size() != first.size() || !snapshot.decode_list(id, last->value().ToStringView()))
        return Error{Code::damaged, "the list of the snapshot's chunks cannot be read"};
    snapshot.next_serial = wire::load_big_endian<std::uint64_t>(last->key().data() + sizeof id) + 1;
    return true;
}

// Uses the default file system, so that a snapshot cannot take the log's reserve.
Result<void> SnapshotTables::begin_table(std::uint64_t id, Snapshot& snapshot) {
    spare_.move_to(path_of(id));
    const auto probe = File::open(path_of(id), O_WRONLY | O_CREAT);
    if (!probe.ok()) return probe.error();
    rocksdb::EnvOptions file;
    file.use_mmap_writes = false;
    file.use_direct_writes = probe->takes_direct_io();
    file.writable_file_max_buffer_size = table_write_bytes;
    file.bytes_per_sync = table_write_bytes;  // Applies without direct I/O.
    rocksdb::Options options({}, rocks_.db->GetOptions(rocks_.chunks.get()));
    options.env = snapshot.env.get();
    snapshot.table = std::make_unique<rocksdb::SstFileWriter>(file, options);
    const rocksdb::Status status = snapshot.table->Open(path_of(id));
    if (!status.ok()) return table_error(rocks_, "begin", status);
    return {};
}

Result<void> SnapshotTables::store(const wire::SnapshotChunk& chunk, std::function<void()> after_write) {
    const std::uint64_t id = chunk.name.snapshot;
    Snapshot& snapshot = snapshots_[id];
    if (!snapshot.table) {
        if (auto begun = begin_table(id, snapshot); !begun.ok()) return begun;
    }
    const std::uint64_t serial = snapshot.next_serial++;
    snapshot.after_write = std::move(after_write);
    const rocksdb::Status status = snapshot.table->Put(chunk_key(id, serial), chunk.bytes);
    snapshot.after_write = nullptr;
    if (!status.ok()) return table_error(rocks_, "write", status);
    snapshot.chunks[chunk.name] = {wire::header_of(chunk), serial};
    return {};
}

Result<void> SnapshotTables::sync(std::uint64_t id) {
    const auto found = snapshots_.find(id);
    if (found == snapshots_.end() || !found->second.table) return {};
    Snapshot& snapshot = found->second;
    const auto table = std::move(snapshot.table);
    rocksdb::Status status = table->Put(chunk_key(id, snapshot.next_serial++), snapshot.encode_list());
    if (status.ok()) status = table->Finish();
    if (!status.ok()) return table_error(rocks_, "sync", status);
    if (auto cut = cut_table_at(path_of(id), table->FileSize()); !cut.ok()) return cut;
    // The table overlaps no other. So it takes no sequence number, which the durable mark counts.
    rocksdb::IngestExternalFileOptions ingestion;
    ingestion.move_files = true;
    ingestion.snapshot_consistency = false;
    ingestion.write_global_seqno = false;
    status = rocks_.db->IngestExternalFile(rocks_.chunks.get(), {path_of(id)}, ingestion);
    if (!status.ok()) return table_error(rocks_, "sync", status);
    return {};
}

Result<std::string> SnapshotTables::read(const wire::ChunkName& chunk) const {
    std::string bytes;
    const auto snapshot = snapshots_.find(chunk.snapshot);
    if (snapshot == snapshots_.end()) return bytes;
    const auto place = snapshot->second.chunks.find(chunk);
    if (place == snapshot->second.chunks.end()) return bytes;
    const rocksdb::Status status =
        rocks_.db->Get({}, rocks_.chunks.get(), chunk_key(chunk.snapshot, place->second.serial), &bytes);
    if (status.IsNotFound()) return std::string();
    if (!status.ok()) return table_error(rocks_, "read", status);
    if (wire::hash_of(chunk, bytes) != place->second.header.hash)
        return Error{Code::damaged, wire::described(chunk) + " is not what was stored"};
    return bytes;
}

void SnapshotTables::remove(std::uint64_t snapshot) {
    if (!snapshots_.contains(snapshot)) return;
    const bool is_own = snapshots_.extract(snapshot).mapped().is_own;
    std::error_code ignored;  // The next start tries again.
    std::filesystem::remove(path_of(snapshot), ignored);
    if (!is_own) return remove_tables(snapshot, snapshot);
    spare_.keep(monotonic_now(), first_table_of(rocks_, snapshot),
                [&] { remove_tables(snapshot, snapshot); });
}

void SnapshotTables::trim_spare(Instant now, bool may_stay) {
    spare_.trim(now, may_stay);
}

void SnapshotTables::remove_all_but(std::optional<std::uint64_t> snapshot) {
    std::erase_if(snapshots_, [&](const auto& each) { return each.first != snapshot; });
    std::error_code error;
    for (std::filesystem::directory_iterator file(rocks_.dir, error), end; !error && file != end;
         file.increment(error)) {
        const std::uint64_t id = std::strtoull(file->path().stem().c_str(), nullptr, 16);
        if (file->path().filename() == path_of(id).filename()) std::filesystem::remove(file->path(), error);
    }
    if (!snapshot) return remove_tables(0, number_max);
    if (*snapshot > 0) remove_tables(0, *snapshot - 1);
    if (*snapshot < number_max) remove_tables(*snapshot + 1, number_max);
}

void SnapshotTables::remove_tables(std::uint64_t first, std::uint64_t last) const {
    const std::string begin = chunk_key(first, 0), end = chunk_key(last, number_max);
    const rocksdb::Slice begin_slice = begin, end_slice = end;
    const auto status =
        rocksdb::DeleteFilesInRange(rocks_.db.get(), rocks_.chunks.get(), &begin_slice, &end_slice);
    if (!status.ok()) log_warn(table_error(rocks_, "remove", status).message);
}

}  // namespace kvbus::storage
