#include <cstdio>
#include <filesystem>

#include <sys/stat.h>

#include "bolt/mapped_file.h"
#include "bolt/reader.h"
#include "kvctl/add_command.h"
#include "kvctl/backup/backup_files.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/input.h"
#include "kvctl/offsite/commands.h"
#include "kvctl/offsite/restore/state.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "kvctl/text_forms.h"
#include "storage/backup/etcd_snapshot.h"
#include "storage/restore.h"
#include "wire/backup.h"

namespace kvbus::kvctl {
namespace {

Finish unreadable(const Error& error) {
    return fail(exit_arguments, "FILE: " + error.message);
}

// --- save ---

struct FileFlags {
    std::string file;
    bool overwrite = false;
};

void add_save_flags(CLI::App& app, FileFlags& flags) {
    add_required(app, "FILE", flags.file, "The backup, named FILE.part until complete");
    add_switch(app, "--overwrite", flags.overwrite, "Replace FILE, once the new backup is complete");
}

Finish save(const Globals& globals, const FileFlags& flags) {
    const auto saved = download_backup(globals, flags.file, flags.overwrite, /*may_be_stale=*/true);
    if (!saved.ok()) return fail_to_write(flags.file, flags.overwrite, saved.error());
    return done_with(globals, "Snapshot saved at " + flags.file, *saved);
}

// --- status, verify ---

void add_file_flags(CLI::App& app, FileFlags& flags) {
    add_required(app, "FILE", flags.file,
                 "A backup, as snapshot save makes it, or the URL of an off-site copy");
}

struct VerifyFlags {
    FileFlags backup;
    offsite::SourceFlags copy;
};

void add_verify_flags(CLI::App& app, VerifyFlags& flags) {
    add_file_flags(app, flags.backup);
    offsite::add_identity_flag(app, flags.copy);
    offsite::add_target_flags(app, flags.copy);
}

Finish has_one_state(const std::string& file) {
    return fail(exit_arguments, "--until and --rev need an off-site copy, and " + file + " is none");
}

Finish status(const Globals& globals, const FileFlags& flags) {
    if (offsite::is_copy(flags.file)) return offsite::list_copies(globals, flags.file);
    auto in = open_input(flags.file);
    if (!in.ok()) return unreadable(in.error());
    wire::BackupReader reader(*in);
    const auto head = reader.head();
    if (!head.ok()) return fail_on(flags.file, head.error());
    std::error_code error;
    const auto size = std::filesystem::file_size(flags.file, error);
    if (error) return unreadable({Code::io, flags.file + " cannot be read: " + error.message()});
    const std::optional<std::uint64_t> expected = reader.measure();
    if (!expected)
        return fail(exit_input, flags.file + ": it has " + std::to_string(size) +
                                    " bytes, and is cut off or damaged at byte " +
                                    std::to_string(reader.offset()));
    const BackupInfo info = wire::info_of(*head, expected);
    if (size != info.bytes) {
        return fail(exit_input, flags.file + ": it has " + std::to_string(size) + " bytes, and should have " +
                                    std::to_string(info.bytes));
    }
    return {exit_ok, make_printer(globals.print)->backup(info), {}};
}

Finish verify(const Globals& globals, const VerifyFlags& all_flags) {
    const auto& [flags, copy] = all_flags;
    if (offsite::is_copy(flags.file)) return offsite::verify_copy(flags.file, copy);
    if (copy.target.until || copy.target.revision) return has_one_state(flags.file);
    auto in = open_input(flags.file);
    if (!in.ok()) return unreadable(in.error());
    const auto verified = verify_backup(*in);
    if (!verified.ok()) return fail_on(flags.file, verified.error());
    return {exit_ok, make_printer(globals.print)->backup(wire::info_of(verified->head, verified->bytes)), {}};
}

// --- snapshots of etcd ---

struct EtcdFlags {
    bool skips_hash_check = false;
    bool is_without_users = false;
};

void add_etcd_flags(CLI::App& app, EtcdFlags& flags) {
    add_switch(app, "--skip-hash-check", flags.skips_hash_check,
               "Accept member/snap/db of an etcd that was stopped cleanly");
    add_switch(app, "--without-users", flags.is_without_users,
               "Leave out etcd's users and roles, so that authentication is off");
}

Result<storage::ConvertedSnapshot> convert_with_warnings(const std::string& file, std::string_view bytes,
                                                         const EtcdFlags& flags) {
    Progress progress("", 0);
    const auto report = [&](std::string_view what, std::uint64_t count, std::uint64_t total) {
        progress.at(what, count, total);
    };
    auto converted =
        storage::convert_etcd_snapshot(bytes, {.progress = report, .with_users = !flags.is_without_users});
    if (!converted.ok()) return converted;
    if (!converted->warning.empty()) write_warning(file + ": " + converted->warning);
    // A snapshot has no time in it, and is at least as old as its file.
    if (struct stat source = {}; stat(file.c_str(), &source) == 0 && S_ISREG(source.st_mode))
        converted->head.taken =
            std::min<std::chrono::milliseconds>(converted->head.taken, std::chrono::seconds{source.st_mtime});
    if (!converted->had_hash && !flags.skips_hash_check)
        write_warning(file +
                      " has no integrity hash. A copy of member/snap/db lacks the last acknowledged writes "
                      "unless etcd was stopped cleanly; use 'etcdctl snapshot save', or confirm with "
                      "--skip-hash-check");
    if (converted->users.is_enabled)
        write_warning(
            "etcd has authentication on. Restore the backup for kvbus-etcd, or for members with key files; "
            "other members ignore users, and let every client do everything");
    return converted;
}

// --- restore ---

struct RestoreFlags {
    std::string file;
    std::string data_dir;
    std::uint64_t bump = 0;
    bool marks_compacted = false;
    offsite::SourceFlags copy;
    EtcdFlags etcd;
};

void add_restore_flags(CLI::App& app, RestoreFlags& flags) {
    add_required(app, "FILE", flags.file,
                 "A backup of kvctl, a snapshot of etcdctl, or the URL of an off-site copy");
    add_required(app, "--data-dir", flags.data_dir, "A new or empty directory");
    add_parsed(app, "--bump-revision", flags.bump, parse_decimal,
               {"N", not_a_number,
                "Raise the revision by N, and mark all earlier revisions compacted; if not given: 0"});
    add_switch(app, "--mark-compacted", flags.marks_compacted, "As in etcdutl; --bump-revision implies it");
    offsite::add_identity_flag(app, flags.copy);
    offsite::add_target_flags(app, flags.copy);
    add_etcd_flags(app, flags.etcd);
}

Result<wire::BackupHead> restore_either_format(std::istream& in, const RestoreFlags& flags) {
    Progress progress("MiB restored", 0);
    const storage::RestoreOptions options{
        .dir = flags.data_dir, .bump = flags.bump, .progress = [&](std::uint64_t bytes, std::uint64_t) {
            progress.at(bytes >> 20);
        }};
    std::error_code ignored;
    const bolt::MappedFile mapped(std::filesystem::is_regular_file(flags.file, ignored) ? flags.file : "");
    if (!bolt::Reader::open(mapped.bytes())) return storage::restore(in, options);
    const auto converted = convert_with_warnings(flags.file, mapped.bytes(), flags.etcd);
    if (!converted.ok()) return converted.error();
    return storage::restore(converted->head, converted->image, options);
}

Finish restore_copy(const Globals& globals, const RestoreFlags& flags) {
    if (flags.etcd.is_without_users)
        return fail(exit_arguments, "--without-users applies only to a snapshot of etcd");
    Result<LoadedBackup> state = offsite::load_state(flags.file, flags.copy);
    if (!state) return fail(exit_input, state.error().message);
    const std::string revision = std::to_string(state->machine.revision().value);
    Progress progress("MiB restored", 0);
    const auto restored = storage::restore(
        state->head, storage::image_source_of(state->machine),
        {flags.data_dir, flags.bump, [&](std::uint64_t bytes, std::uint64_t) { progress.at(bytes >> 20); }});
    if (!restored) return fail(restored.error());
    return done_with(globals,
                     std::to_string(restored->manifest.header.key_count) + " keys at revision " + revision +
                         ", as of " + utc_text(restored->taken) + ", restored to " + flags.data_dir +
                         "; all members need the same flags, and must show this hash: " +
                         hex_number(wire::hash_of_backup(wire::encode_backup_head(*restored))),
                     wire::info_of(*restored));
}

Finish restore(const Globals& globals, const RestoreFlags& flags) {
    if (flags.marks_compacted && flags.bump == 0)
        return fail(exit_arguments, "--mark-compacted needs --bump-revision");
    if (offsite::is_copy(flags.file)) return restore_copy(globals, flags);
    auto in = open_input(flags.file);
    if (!in.ok()) return unreadable(in.error());
    if (flags.copy.target.until || flags.copy.target.revision) return has_one_state(flags.file);
    const auto restored = restore_either_format(*in, flags);
    if (!restored.ok()) return fail_on(flags.file, restored.error());
    const machine::ImageHeader& header = restored->manifest.header;
    const bool may_be_compressed = header.level >= machine::level_compression;
    std::error_code is_pipe;
    const std::uint64_t file_bytes = std::filesystem::file_size(flags.file, is_pipe);
    return done_with(
        globals,
        std::to_string(header.key_count) + " keys at revision " + std::to_string(header.revision.value) +
            " restored to " + flags.data_dir +
            "; restore the same for each member, then start them with kvd or kvbus-etcd",
        wire::info_of(*restored, may_be_compressed && !is_pipe ? std::optional(file_bytes) : std::nullopt));
}

// --- convert ---

struct ConvertFlags {
    std::string from;
    FileFlags to;
    EtcdFlags etcd;
};

void add_convert_flags(CLI::App& app, ConvertFlags& flags) {
    add_required(app, "ETCD_FILE", flags.from, "As 'etcdctl snapshot save' makes it");
    add_save_flags(app, flags.to);
    add_etcd_flags(app, flags.etcd);
}

Finish convert(const Globals& globals, const ConvertFlags& flags) {
    auto in = open_input(flags.from);
    if (!in.ok()) return fail(exit_arguments, "ETCD_FILE: " + in.error().message);
    std::error_code ignored;
    if (std::filesystem::equivalent(flags.from, flags.to.file, ignored))
        return fail(exit_input,
                    "FILE: " + flags.to.file + " is the etcd snapshot itself; give the backup another name");
    const bolt::MappedFile mapped(flags.from);
    const bool is_overwritten = std::filesystem::equivalent(flags.from, flags.to.file + ".part", ignored);
    const bool needs_copy = mapped.bytes().empty() || is_overwritten;
    const Result<std::string> copy = needs_copy ? read_to_end(*in, flags.from) : std::string();
    if (!copy.ok()) return fail(copy.error());
    const auto converted =
        convert_with_warnings(flags.from, needs_copy ? std::string_view(*copy) : mapped.bytes(), flags.etcd);
    if (!converted.ok()) return fail_on(flags.from, converted.error());
    if (const Result<void> written =
            write_backup(flags.to.file, flags.to.overwrite, converted->head, converted->image);
        !written)
        return fail_to_write(flags.to.file, flags.to.overwrite, written.error());
    const std::string users = converted->users.revision == 0
                                  ? ""
                                  : ", with " + std::to_string(converted->users.users.size()) +
                                        " users and " + std::to_string(converted->users.roles.size()) +
                                        " roles,";
    const machine::ImageHeader& header = converted->head.manifest.header;
    return done_with(globals,
                     std::to_string(header.key_count) + " keys and " + std::to_string(converted->leases) +
                         " leases at revision " + std::to_string(header.revision.value) + users +
                         " written to " + flags.to.file + "; 'kvctl snapshot restore' takes it",
                     wire::info_of(converted->head));
}

}  // namespace

void add_snapshot_commands(CLI::App& app, Command& chosen) {
    CLI::App& group = add_group(app, "snapshot", "Saves, verifies and restores backups",
                                "Example: kvctl snapshot save backup.kvb");
    add_command(
        group, chosen,
        {"save", "Saves an online backup to a file",
         "The backup includes every acknowledged write, whichever endpoint serves it. To resume an "
         "interrupted transfer, repeat the command soon. "
         "Without a quorum it saves the state of one member, and warns that this state may be behind.\n\n"
         "Example: kvctl snapshot save /backup/$(date +%F).kvb"},
        add_save_flags, save);
    add_command(group, chosen,
                {"status", "Shows the metadata of a backup",
                 "Shows hash, revision, keys, size, cluster and time. Only the header and the file's length "
                 "are checked; snapshot verify checks the contents.\n\n"
                 "Example: kvctl snapshot status backup.kvb -w table"},
                add_file_flags, status);
    add_command(group, chosen,
                {"verify", "Checks every byte of a backup; exit status 3 if the file is damaged",
                 "Checks the backup as a member would, and reports the position of any damage. Each key and "
                 "each change in the history needs about 250 bytes of memory; values need none.\n\n"
                 "Example: kvctl snapshot verify backup.kvb"},
                add_verify_flags, verify);
    add_command(
        group, chosen,
        {"restore", "Restores a backup into a new data directory",
         "Restore the same file with the same flags on every member, then start the members as a new "
         "cluster. The cluster always gets a new id. No lease or key loses any of its remaining TTL.\n\n"
         "Without --bump-revision, revisions after the backup are reused, and clients with cached data do "
         "not notice. Choose a number above the count of writes since the backup; such clients then get "
         "\"compacted\" and reload.\n\n"
         "Example: kvctl snapshot restore backup.kvb --data-dir /var/lib/kvbus --bump-revision 1000000000"},
        add_restore_flags, restore);
    add_archive_commands(group, chosen);
    add_command(group, chosen,
                {"convert", "Converts an etcd snapshot into a backup",
                 "The backup has the keys with their MVCC history, the leases with their full TTLs, and the "
                 "users and roles with their passwords.\n"
                 "The conversion usually needs less than 300 MiB of memory, "
                 "whatever the file's size; a pipe is also read into memory whole.\n\n"
                 "Example: kvctl snapshot convert etcd.db backup.kvb"},
                add_convert_flags, convert);
}

}  // namespace kvbus::kvctl
