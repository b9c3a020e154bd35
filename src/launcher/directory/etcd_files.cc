#include "launcher/directory/etcd_files.h"

#include <algorithm>
#include <deque>

#include <fcntl.h>
#include <sys/file.h>

#include "base/clock.h"
#include "base/descriptor.h"
#include "base/log.h"
#include "bolt/etcd/placeholder.h"
#include "bolt/etcd/survey.h"
#include "bolt/mapped_file.h"
#include "bolt/reader.h"
#include "launcher/directory/database_export.h"
#include "launcher/directory/homes.h"
#include "launcher/directory/paths.h"
#include "launcher/directory/stopped_etcd.h"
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
constexpr const char* kept_name = "etcd";

std::vector<fs::path> files_with(std::string_view extension, const fs::path& dir) {
    std::vector<fs::path> files;
    std::error_code ignored;
    for (const fs::directory_entry& entry : fs::directory_iterator(dir, ignored))
        if (entry.path().extension() == extension) files.push_back(entry);
    std::ranges::sort(files);
    return files;
}

bool has_log_of_etcd(const fs::path& wal_dir) {
    return std::ranges::any_of(files_with(".wal", wal_dir), [](const fs::path& file) {
        return bolt::MappedFile(file).bytes() != empty_etcd_wal();
    });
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

// Puts the placeholder in the place of the files that `kept` has too.
Result<void> replace_kept_log(const fs::path& wal_dir, const fs::path& kept) {
    std::vector<fs::path> files;
    std::error_code ignored;
    for (const fs::directory_entry& file : fs::directory_iterator(wal_dir, ignored))
        if (is_present(kept / file.path().filename())) files.push_back(file);
    if (files.empty()) return {};
    if (Result<void> written = write_if_different(wal_dir / first_wal_name, empty_etcd_wal()); !written)
        return written;
    for (const fs::path& file : files)
        if (file.filename() != first_wal_name) fs::remove(file, ignored);
    return storage::sync_directory(wal_dir);
}

// Some filesystems have no hard links, and get copies.
Result<void> link_files(const fs::path& from, const fs::path& to) {
    if (Result<void> made = storage::make_data_dir(to); !made) return made;
    std::error_code error;
    for (const fs::directory_entry& entry : fs::directory_iterator(from, error)) {
        const fs::path second = to / entry.path().filename();
        if (!entry.is_regular_file(error) || link(entry.path().c_str(), second.c_str()) == 0) continue;
        if (!fs::copy_file(entry, second, error))
            return Error{Code::io, "cannot copy " + entry.path().native() + ": " + error.message()};
        const Result<storage::File> copy = storage::File::open(second, O_RDONLY);
        if (Result<void> synced = copy ? copy->sync() : copy.error(); !synced) return synced;
    }
    return storage::sync_directory(to);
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
    if (has_log_of_etcd(member_ / "wal")) return foreign;
    return files_with(".wal", member_ / "wal").empty() ? none : placeholders;
}

bool EtcdFiles::is_in_use() const {
    const Descriptor file(open(database().c_str(), O_RDONLY | O_CLOEXEC));
    return file && flock(file.fd(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

fs::path EtcdFiles::used_wal_dir() const {
    return has_log_of_etcd(wal_dir_) ? wal_dir_ : member_ / "wal";
}

std::optional<RestoredCluster> EtcdFiles::restored_cluster() const {
    return is_present(database()) && !is_in_use() ? restored_cluster_at(used_wal_dir()) : std::nullopt;
}

Result<RestoredCluster> EtcdFiles::stopped_etcd() const {
    if (is_in_use()) return Error{Code::in_use, "this etcd still runs; stop it first"};
    std::deque<bolt::MappedFile> mapped;
    StoppedEtcd files{mapped.emplace_back(database()).bytes(), applied_index(), {}, {}};
    if (const std::vector<fs::path> snapshots = files_with(".snap", member_ / "snap"); !snapshots.empty())
        files.raft_snapshot = mapped.emplace_back(snapshots.back()).bytes();
    for (const fs::path& path : files_with(".wal", used_wal_dir()))
        files.log.push_back({path.filename(), mapped.emplace_back(path).bytes()});
    return check_stopped_etcd(files);
}

EtcdFiles EtcdFiles::kept() const {
    return {member_ / kept_name, ""};
}

Result<void> EtcdFiles::keep() const {
    const fs::path kept = member_ / kept_name, partial = kept.native() + ".partial";
    std::error_code error;
    if (fs::equivalent(kept / "snap/db", database(), error))
        remove_tree(kept);  // A takeover was interrupted.
    remove_tree(partial);
    Result<void> done = is_present(kept) ? rename_durably(kept, unused_path(kept)) : Result<void>{};
    if (done) done = storage::make_data_dir(partial);
    if (done) done = link_files(member_ / "snap", partial / "snap");
    if (done) done = link_files(used_wal_dir(), partial / "wal");
    if (done) done = rename_durably(partial, kept);
    if (done)
        log_warn("this member takes over from etcd, whose files stay in " + kept.native() +
                 "; delete them once you will not go back (MIGRATION.md, Going back to etcd)");
    return done;
}

// The conversion reports a damaged file.
std::uint64_t EtcdFiles::applied_index() const {
    const std::string index = meta_value(database(), "consistent_index");
    return index.size() == sizeof(std::uint64_t) ? wire::load_big_endian<std::uint64_t>(index.data()) : 0;
}

Result<void> EtcdFiles::check_quota(std::uint64_t quota) const {
    const bolt::MappedFile file(database());
    const auto snapshot = bolt::EtcdSnapshot::open(file.bytes(), [](std::uint64_t, std::uint64_t) {});
    const Result<bolt::Survey> survey = snapshot ? bolt::survey_of(*snapshot) : snapshot.error();
    return survey ? bolt::check_quota(*survey, quota) : survey.error();
}

Result<void> EtcdFiles::convert_into(const fs::path& node_dir, std::uint64_t bump) const {
    LogGate gate(std::chrono::seconds{5});
    storage::ConversionOptions options{
        .progress = [&](std::string_view what, std::uint64_t count, std::uint64_t) {
            if (gate.pass(monotonic_now()))
                log_info("restoring " + database().native() + ": " + std::to_string(count) + " " +
                         std::string(what));
        }};
    options.partition_bytes =
        std::min(options.partition_bytes, machine_memory().value_or(UINT64_MAX) / 4 + 1);
    options.measures = false;
    const bolt::MappedFile file(database());
    const auto converted = storage::convert_etcd_snapshot(file.bytes(), options);
    if (!converted) return converted.error();
    if (!converted->warning.empty()) log_warn(converted->warning);
    const auto report = [&](std::uint64_t bytes, std::uint64_t) {
        options.progress("MiB written", bytes >> 20, 0);
    };
    const auto restored = storage::restore(converted->head, converted->image,
                                           {.dir = node_dir, .bump = bump, .progress = report});
    return restored ? Result<void>{} : restored.error();
}

Result<void> EtcdFiles::write_placeholders() const {
    if (!has_export())
        if (Result<void> written = write_if_different(database(), bolt::placeholder_file()); !written)
            return written;
    std::error_code ignored;
    for (const fs::path& file : files_with(".snap", member_ / "snap"))
        fs::remove(file, ignored);
    if (restored_cluster_at(wal_dir_)) fs::remove(wal_dir_ / first_wal_name, ignored);
    // etcd would apply its old log to an export without any complaint.
    if (const fs::path log = used_wal_dir(); has_log_of_etcd(log))
        if (Result<void> replaced = replace_kept_log(log, member_ / kept_name / "wal"); !replaced)
            return replaced;
    // Only the replacement of a restore's log needs a sync: each start repairs a lost or torn placeholder.
    const fs::path wal = member_ / "wal" / first_wal_name;
    if (const auto created = storage::File::open(wal, O_WRONLY | O_CREAT | O_EXCL))
        return created->write(empty_etcd_wal(), 0);
    return write_if_different(wal, empty_etcd_wal());
}

}  // namespace kvbus::launcher
