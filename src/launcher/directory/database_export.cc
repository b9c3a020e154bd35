#include "launcher/directory/database_export.h"

#include <sstream>

#include <fcntl.h>
#include <sys/file.h>

#include "base/check.h"
#include "base/log.h"
#include "base/random.h"
#include "bolt/etcd/database_writer.h"
#include "bolt/etcd/placeholder.h"
#include "bolt/mapped_file.h"
#include "launcher/directory/etcd_files.h"
#include "launcher/directory/paths.h"
#include "storage/durable_file.h"

namespace kvbus::launcher {
namespace {

namespace fs = std::filesystem;

constexpr const char* placeholder_prefix = "db.placeholder-";

fs::path placeholder_for_export(const fs::path& snap) {
    return snap / (placeholder_prefix + meta_value(snap / "db", bolt::DatabaseWriter::tag_key));
}

}  // namespace

bool DatabaseExport::is_in(const fs::path& snap) {
    return is_present(placeholder_for_export(snap));
}

bool DatabaseExport::is_being_written(const fs::path& snap) {
    const Descriptor dir(open(snap.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return dir && flock(dir.fd(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

std::optional<node::LogPosition> DatabaseExport::origin_of(const fs::path& snap) {
    std::istringstream tag(meta_value(snap / "db", bolt::DatabaseWriter::tag_key));
    std::uint64_t random = 0;
    node::LogPosition origin;
    tag >> random;
    for (std::uint64_t* number : {&origin.cluster.value, &origin.index.value, &origin.epoch})
        tag.ignore() >> *number;
    return tag && is_in(snap) ? std::optional(origin) : std::nullopt;
}

Result<void> DatabaseExport::reset(const fs::path& snap, const fs::path& kept) {
    const std::lock_guard lock(mutex_);
    if (is_in(snap)) {
        const fs::path placeholder = placeholder_for_export(snap);
        Result<void> moved = kept.empty() ? Result<void>{} : rename_durably(snap / "db", kept);
        if (moved) moved = rename_durably(placeholder, snap / "db");
        if (!moved) return moved;
    }
    std::error_code ignored;
    for (const fs::directory_entry& entry : fs::directory_iterator(snap, ignored)) {
        const std::string name = entry.path().filename();
        if (name.starts_with(ExportFile::prefix) || name.starts_with(placeholder_prefix)) remove_tree(entry);
    }
    snap_ = Descriptor(open(snap.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return snap_ ? Result<void>{} : system_failure("open " + snap.native());
}

fs::path DatabaseExport::directory() const {
    return "/proc/self/fd/" + std::to_string(snap_.fd());
}

DatabaseExport::Ticket DatabaseExport::ticket_for(const node::LogPosition& position) const {
    Ticket ticket{std::to_string(random_seed()), withdrawals_};
    for (const std::uint64_t number : {position.cluster.value, position.index.value, position.epoch})
        ticket.tag += "_" + std::to_string(number);
    return ticket;
}

std::uint64_t DatabaseExport::free_bytes() const {
    const std::lock_guard lock(mutex_);
    return free_bytes_in(directory());
}

Result<ExportFile> DatabaseExport::create(std::uint64_t bytes) const {
    const std::lock_guard lock(mutex_);
    if (!snap_) return Error{Code::unsupported, "the member's data has not moved into 'member' yet"};
    return ExportFile::create(directory(), bytes);
}

Result<void> DatabaseExport::install(ExportFile& file, const Ticket& ticket) {
    const fs::path snap = file.path().parent_path(), placeholder = snap / (placeholder_prefix + ticket.tag);
    Result<void> done = file.sync();
    if (done)
        done = storage::write_durable_file(snap, placeholder.filename().native(), bolt::placeholder_file());
    if (!done) return done;
    const std::lock_guard lock(mutex_);
    if (!is_valid(ticket)) {
        done = Error{Code::closed, "the state has changed"};
    } else if (!bolt::is_placeholder(bolt::MappedFile(snap / "db").bytes())) {
        done = Error{Code::io, "another program has replaced or removed the file"};
    } else {
        is_installed_ = true;
        return rename_durably(file.path(), snap / "db");
    }
    remove_tree(placeholder);
    return done;
}

void DatabaseExport::withdraw() {
    const std::lock_guard lock(mutex_);
    ++withdrawals_;
    if (!std::exchange(is_installed_, false) || !is_in(directory())) return;
    if (const Result<void> moved = rename_durably(placeholder_for_export(directory()), directory() / "db");
        !moved)
        log_error("member/snap/db is outdated from now on; do not restore it: " + moved.error().message);
}

void DatabaseExport::lock_until_exit() const {
    const std::lock_guard lock(mutex_);
    KV_CHECK(snap_, "reset() has not opened the directory");
    flock(snap_.fd(), LOCK_EX);
}

}  // namespace kvbus::launcher
