#include "launcher/directory/database_export.h"

#include <sstream>

#include <fcntl.h>
#include <sys/file.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/random.h"
#include "bolt/etcd/placeholder.h"
#include "bolt/mapped_file.h"
#include "etcd/snapshot/snapshot_file.h"
#include "launcher/directory/etcd_files.h"
#include "launcher/directory/paths.h"
#include "node/node.h"
#include "storage/backup/backup_stream.h"
#include "storage/data_dir.h"
#include "storage/durable_file.h"
#include "storage/file.h"

namespace kvbus::launcher {
namespace {

namespace fs = std::filesystem;

constexpr const char *placeholder_prefix = "db.placeholder-", *scratch_name = "db.export";
constexpr std::size_t export_piece_bytes = 1 << 20;
// On a slow disk, a single sync at the end would miss the deadline.
constexpr std::uint64_t export_sync_bytes = 16 << 20;
// The scratch files and the export take up to three times the size of the state. The rest stays free.
constexpr std::uint64_t free_space_factor = 4;

fs::path placeholder_for_export(const fs::path& snap) {
    return snap / (placeholder_prefix + meta_value(snap / "db", etcd::SnapshotFile::tag_key));
}

Result<void> append_before(Instant deadline, const storage::File& file, std::uint64_t& size,
                           std::string_view bytes) {
    if (monotonic_now() > deadline)
        return Error{Code::timeout, "the export takes longer than --export-db-timeout"};
    return file.write(bytes, std::exchange(size, size + bytes.size()));
}

// Frees the state, so that the page cache can hold the files of the conversion.
Result<void> write_backup(node::FinalState state, const fs::path& path, Instant deadline) {
    const storage::ImageSource image = storage::image_source_of(state.machine);
    const auto manifest =
        storage::measure_image({.last = {Term{1}, Index{1}}, .membership = state.membership, .id = 1}, image);
    if (!manifest) return manifest.error();
    const auto file = storage::File::open(path, O_WRONLY | O_CREAT | O_EXCL);
    if (!file) return file.error();
    std::uint64_t size = 0;
    return storage::stream_backup(
        {.manifest = *manifest, .cluster = ClusterId{1}}, image,
        [&](std::string_view bytes) { return append_before(deadline, *file, size, bytes); });
}

// As in etcd, the database has no hash at its end.
Result<void> convert_backup(const fs::path& scratch, const std::string& tag, Instant deadline) {
    const bolt::MappedFile backup(scratch / "backup");
    auto database = etcd::SnapshotFile::of(backup.bytes(), scratch / "records", tag);
    if (!database) return database.error();
    const auto file = storage::File::open(scratch / "db", O_WRONLY | O_CREAT | O_EXCL);
    if (!file) return file.error();
    Result<void> written;
    for (std::uint64_t size = 0, synced = 0; written && database->bytes_left() > 0;) {
        written = append_before(deadline, *file, size, database->next(export_piece_bytes));
        if (!written || size - synced < export_sync_bytes) continue;
        written = file->sync();
        synced = size;
    }
    return written ? file->sync() : written;
}

Result<void> install_export(const fs::path& snap, const std::string& tag) {
    Result<void> written =
        storage::write_durable_file(snap, placeholder_prefix + tag, bolt::placeholder_file());
    if (!written) return written;
    if (!bolt::is_placeholder(bolt::MappedFile(snap / "db").bytes()))
        return Error{Code::io, "another program has replaced or removed the file"};
    return rename_durably(snap / scratch_name / "db", snap / "db");
}

}  // namespace

bool DatabaseExport::is_in(const fs::path& snap) {
    return is_present(placeholder_for_export(snap));
}

bool DatabaseExport::is_being_written(const fs::path& snap) {
    const Descriptor dir(open(snap.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return dir && flock(dir.fd(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

std::optional<DatabaseExport::Origin> DatabaseExport::origin_of(const fs::path& snap) {
    std::istringstream tag(meta_value(snap / "db", etcd::SnapshotFile::tag_key));
    std::uint64_t random = 0;
    Origin origin;
    tag >> random;
    for (std::uint64_t* number : {&origin.cluster.value, &origin.index.value, &origin.epoch})
        tag.ignore() >> *number;
    return tag && is_in(snap) ? std::optional(origin) : std::nullopt;
}

Result<void> DatabaseExport::reset(const fs::path& snap, const fs::path& kept) {
    if (is_in(snap)) {
        const fs::path placeholder = placeholder_for_export(snap);
        Result<void> moved = kept.empty() ? Result<void>{} : rename_durably(snap / "db", kept);
        if (moved) moved = rename_durably(placeholder, snap / "db");
        if (!moved) return moved;
    }
    std::error_code ignored;
    for (const fs::directory_entry& entry : fs::directory_iterator(snap, ignored)) {
        const std::string name = entry.path().filename();
        if (name == scratch_name || name.starts_with(placeholder_prefix)) remove_tree(entry);
    }
    snap_ = Descriptor(open(snap.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return snap_ ? Result<void>{} : system_failure("open " + snap.native());
}

Result<void> DatabaseExport::write(node::FinalState state, Duration timeout) const {
    // Older releases take an export for etcd's own data, and refuse to start.
    if (!snap_ || state.committed_level < machine::level_database_export)
        return Error{Code::unsupported, "the member has not seen its cluster reach level " +
                                            std::to_string(machine::level_database_export.value)};
    const fs::path snap = "/proc/self/fd/" + std::to_string(snap_.fd()), scratch = snap / scratch_name;
    const std::uint64_t needed = free_space_factor * state.machine.memory_bytes();
    if (std::error_code unknown; fs::space(snap, unknown).available < needed)
        return Error{Code::no_space,
                     "the export needs " + std::to_string((needed >> 20) + 1) + " MiB of free disk space"};

    flock(snap_.fd(), LOCK_EX);  // The lock lasts until the process ends; see is_being_written().
    log_info("exporting revision " + std::to_string(state.machine.revision().value) + " to member/snap/db");
    const Instant deadline = monotonic_now() + timeout;
    std::string tag = std::to_string(random_seed());
    for (const auto number : {state.position.cluster.value, state.position.index.value, state.position.epoch})
        tag += "_" + std::to_string(number);
    Result<void> done = storage::make_data_dir(scratch);
    if (done) done = write_backup(std::move(state), scratch / "backup", deadline);
    if (done) done = convert_backup(scratch, tag, deadline);
    if (done) done = install_export(snap, tag);
    remove_tree(scratch);
    if (!done && done.error().code == Code::no_space) return Error{Code::no_space, "the disk is full"};
    return done;
}

}  // namespace kvbus::launcher
