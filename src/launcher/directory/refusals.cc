#include "launcher/directory/refusals.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "base/log.h"
#include "bolt/etcd/placeholder.h"
#include "bolt/etcd/snapshot.h"
#include "bolt/mapped_file.h"
#include "kvd/recover.h"
#include "launcher/directory/homes.h"
#include "launcher/directory/paths.h"

namespace kvbus::launcher {
namespace {

namespace fs = std::filesystem;

std::string shell_word(const fs::path& path) {
    constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-";
    if (path.native().find_first_not_of(plain) == std::string::npos) return path;
    std::string word = "'";
    for (const char letter : path.native())
        word += letter == '\'' ? R"('\'')" : std::string(1, letter);
    return word + "'";
}

// A conversion reads only the database, so it is no remedy while that may lack writes.
std::string holds_etcds_data(const fs::path& dir, const std::optional<Error>& refusal = {}) {
    std::string text = dir.native() + " holds etcd's data" +
                       (refusal ? ", which cannot be taken over: " + refusal->message : "");
    if (refusal && refusal->code != Code::unsupported) return text;
    return text + "\nTo convert the keys of API v3 instead, stop etcd, and run:\n" +
           "  kvctl snapshot convert " + shell_word(dir / "member/snap/db") + " etcd.kvb\n" + "  mv " +
           shell_word(dir / "member") + " etcd-member\n" + "  kvctl snapshot restore etcd.kvb --data-dir " +
           shell_word(dir / node_name) + "\n" +
           "All members must restore the same etcd.kvb, and start with the same initial-cluster; see "
           "MIGRATION.md";
}

std::optional<Revision> revision_of_database(const fs::path& path) {
    const bolt::MappedFile file(path);
    const auto database = bolt::EtcdSnapshot::open(file.bytes(), [](std::uint64_t, std::uint64_t) {});
    if (!database) return std::nullopt;
    Revision revision = std::max(database->compacted, Revision{1});
    const Result<void> read = database->for_each_record([&](std::uint64_t, const machine::Record& record) {
        revision = std::max(revision, record.mod_revision);
        return Result<void>{};
    });
    return read ? std::optional(revision) : std::nullopt;
}

std::string describe_copy(const fs::path& path) {
    if (!is_present(path)) return "";
    std::error_code unknown;
    const bool is_directory = fs::is_directory(path, unknown);
    if (is_directory) log_info("reading " + path.native() + " to find its revision");
    const std::optional<Revision> revision =
        is_directory ? kvd::revision_in(path) : revision_of_database(path);
    if (!revision) return "";
    return "\n  " + path.native() + ", at revision " + std::to_string(revision->value) +
           (is_directory ? ": put it in the place of member/kvbus, and start with --force-new-cluster"
                         : ": copy it elsewhere, and use 'etcdutl snapshot restore --skip-hash-check'");
}

std::string reason_for(Layout layout, const fs::path& dir, const EtcdFiles& etcd) {
    using enum Layout;
    const std::string top = dir, member = dir / "member", outer = dir / node_name,
                      inner = dir / "member" / node_name;
    switch (layout) {
        case is_member_directory:
            return top + " is the directory 'member'; name its parent";
        case is_etcd_member_directory:
            return holds_etcds_data(dir.parent_path());
        case is_kvd_directory:
            return top + " is a data directory of kvd itself; move its contents into " + outer;
        case etcd_data: {
            const Result<RestoredCluster> stopped = etcd.stopped_etcd();
            return holds_etcds_data(dir, stopped ? std::nullopt : std::optional(stopped.error()));
        }
        case foreign_database:
            return top +
                   " has the member's data, and a file member/snap/db that its last stop did not write. Move "
                   "that file away. Then start again to keep the member's data, or restore the file on all "
                   "members to go back to it";
        case two_restores:
            return top + " has a restore by etcdutl and one by kvctl; restore once, into an empty directory";
        case restored_placeholder:
            return top + " was restored from a file that is no backup: " +
                   std::string(bolt::placeholder_explanation);
        case interrupted_restore:
            return "a restore into " + (list_home(dir).has_restore_chunks ? top : member) +
                   " was interrupted; empty that directory, and restore again";
        case two_node_directories:
            return "both " + outer + " and " + inner + " have data; move away the one that you do not want";
        case export_only:
            return member + " is incomplete: the data in " + inner +
                   " is gone, and a start would overwrite the export of the last stop. To keep the data, "
                   "put " +
                   inner + " back, or restore a copy. To start without data, move all of " + member +
                   " away" + describe_copies(dir);
        case node_directory_missing:
            return member + " is incomplete. Delete all of it to start without data. To keep the data, put " +
                   inner + " back" + describe_copies(dir);
        default:
            KV_CHECK(layout == etcd_files_missing, "the layout is not refused");
            return member +
                   " is incomplete. Delete all of it to start without data. To keep the data, move its files "
                   "kvbus* up into " +
                   top + describe_copies(dir);
    }
}

}  // namespace

Error refusal_of(Layout layout, const fs::path& dir, const EtcdFiles& etcd) {
    return {Code::invalid_argument, reason_for(layout, dir, etcd)};
}

std::string describe_copies(const fs::path& dir) {
    std::string lines = describe_copy(dir / "member/snap/db");
    for (const fs::path& home : {dir / "member", dir})
        for (const fs::path& copy : former_copies(home))
            lines += describe_copy(copy);
    return lines.empty() ? "" : "\nThese copies are usable, if no other member has the data:" + lines;
}

}  // namespace kvbus::launcher
