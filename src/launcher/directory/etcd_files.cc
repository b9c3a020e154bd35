#include "launcher/directory/etcd_files.h"

#include <fcntl.h>
#include <sys/file.h>

#include "base/clock.h"
#include "base/log.h"
#include "bolt/etcd/placeholder.h"
#include "bolt/mapped_file.h"
#include "bolt/reader.h"
#include "launcher/directory/database_export.h"
#include "launcher/directory/paths.h"
#include "net/descriptor.h"
#include "process/machine_memory.h"
#include "storage/backup/etcd_snapshot.h"
#include "storage/data_dir.h"
#include "storage/durable_file.h"
#include "storage/file.h"
#include "storage/restore.h"
#include "wire/big_endian.h"

namespace kvbus::launcher {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view first_wal_name = "0000000000000000-0000000000000000.wal";

std::vector<fs::path> files_with(std::string_view extension, const fs::path& dir) {
    std::vector<fs::path> files;
    std::error_code ignored;
    for (const fs::directory_entry& entry : fs::directory_iterator(dir, ignored))
        if (entry.path().extension() == extension) files.push_back(entry);
    return files;
}

std::optional<RestoredCluster> restored_cluster_at(const fs::path& wal_dir) {
    if (files_with(".wal", wal_dir).size() != 1) return std::nullopt;
    return restored_cluster_in(bolt::MappedFile(wal_dir / first_wal_name).bytes());
}

Result<void> write_if_different(const fs::path& file, const std::string& content) {
    if (bolt::MappedFile(file).bytes() == content) return {};
    if (Result<void> made = storage::make_data_dir(file.parent_path()); !made) return made;
    return storage::write_durable_file(file.parent_path(), file.filename().native(), content);
}

}  // namespace

std::string meta_value(const fs::path& database, std::string_view key) {
    const bolt::MappedFile file(database);
    const Result<bolt::Reader> reader = bolt::Reader::open(file.bytes());
    std::string found;
    if (!reader) return found;
    (void)reader->for_each_in("meta", [&](std::string_view name, std::string_view value) {
        if (name == key) found = value;
        return Result<void>{};
    });
    return found;
}

// An export that etcdutl has restored, or on which etcd has run, keeps its tag but has an index.
bool EtcdFiles::has_export() const {
    return DatabaseExport::is_in(member_ / "snap") && applied_index() == 0;
}

EtcdContent EtcdFiles::content() const {
    using enum EtcdContent;
    if (has_export()) return exported;
    if (is_present(database()))
        return bolt::is_placeholder(bolt::MappedFile(database()).bytes()) ? placeholders : foreign;
    const std::vector<fs::path> logs = files_with(".wal", member_ / "wal");
    for (const fs::path& file : logs)
        if (bolt::MappedFile(file).bytes() != empty_etcd_wal()) return foreign;
    return logs.empty() ? none : placeholders;
}

std::optional<RestoredCluster> EtcdFiles::restored_cluster() const {
    const Descriptor file(open(database().c_str(), O_RDONLY | O_CLOEXEC));
    if (!file || (flock(file.fd(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK)) return std::nullopt;
    return restored_cluster_at(files_with(".wal", wal_dir_).empty() ? member_ / "wal" : wal_dir_);
}

// The conversion reports a damaged file.
std::uint64_t EtcdFiles::applied_index() const {
    const std::string index = meta_value(database(), "consistent_index");
    return index.size() == sizeof(std::uint64_t) ? wire::load_big_endian<std::uint64_t>(index.data()) : 0;
}

Result<void> EtcdFiles::convert_into(const fs::path& node_dir) const {
    LogGate gate(std::chrono::seconds{5});
    storage::ConversionOptions options{
        .progress = [&](std::string_view what, std::uint64_t count, std::uint64_t) {
            if (gate.pass(monotonic_now()))
                log_info("restoring " + database().native() + ": " + std::to_string(count) + " " +
                         std::string(what));
        }};
    options.partition_bytes =
        std::min(options.partition_bytes, machine_memory().value_or(UINT64_MAX) / 4 + 1);
    const bolt::MappedFile file(database());
    const auto converted = storage::convert_etcd_snapshot(file.bytes(), options);
    if (!converted) return converted.error();
    const auto report = [&](std::uint64_t bytes, std::uint64_t) {
        options.progress("MiB written", bytes >> 20, 0);
    };
    const auto restored =
        storage::restore(converted->head, converted->image, {.dir = node_dir, .progress = report});
    return restored ? Result<void>{} : restored.error();
}

Result<void> EtcdFiles::write_placeholders() const {
    if (!is_present(database()) || !are_own())
        if (Result<void> written = write_if_different(database(), bolt::placeholder_file()); !written)
            return written;
    std::error_code ignored;
    for (const fs::path& file : files_with(".snap", member_ / "snap"))
        fs::remove(file, ignored);
    if (restored_cluster_at(wal_dir_)) fs::remove(wal_dir_ / first_wal_name, ignored);
    // Only the replacement of a restore's log needs a sync: each start repairs a lost or torn placeholder.
    const fs::path wal = member_ / "wal" / first_wal_name;
    if (const auto created = storage::File::open(wal, O_WRONLY | O_CREAT | O_EXCL))
        return created->write(empty_etcd_wal(), 0);
    return write_if_different(wal, empty_etcd_wal());
}

}  // namespace kvbus::launcher
