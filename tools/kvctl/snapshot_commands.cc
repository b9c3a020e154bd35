#include <cstdio>
#include <filesystem>

#include "client/part_file.h"
#include "kvctl/add_command.h"
#include "kvctl/etcd_snapshot.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/input.h"
#include "kvctl/interruption.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "storage/restore.h"
#include "wire/backup.h"
#include "wire/stored_chunk.h"

namespace kvbus::kvctl {
namespace {

// For people a sentence, for programs what the backup is.
Finish done(const Globals& globals, const std::string& sentence, const BackupInfo& info) {
    if (globals.print.format == Format::simple) return {exit_ok, sentence + "\n", {}};
    return {exit_ok, make_printer(globals.print)->backup(info), {}};
}

// Of a file that is bad input when it is no good.
Finish fail_on(const std::string& file, const Error& error) {
    const bool is_bad = error.code == Code::damaged || error.code == Code::unsupported;
    return fail(is_bad ? exit_input : exit_status_of(error.code), file + ": " + error.message);
}

Finish unreadable(const Error& error) {
    return fail(exit_arguments, "FILE: " + error.message);
}

// --- save ---

struct FileFlags {
    std::string file;
    bool overwrite = false;
};

void add_save_flags(CLI::App& app, FileFlags& flags) {
    add_required(app, "FILE", flags.file, "The backup; until it is whole it is called FILE.part");
    add_switch(app, "--overwrite", flags.overwrite, "Replace FILE, once the new backup is whole");
}

Finish fail_to_write(const FileFlags& flags, const Error& error) {
    if (error.code != Code::invalid_argument) return fail(error);
    std::error_code ignored;
    const bool is_in_the_way = !flags.overwrite && std::filesystem::is_regular_file(flags.file, ignored);
    return fail(exit_input, "FILE: " + error.message + (is_in_the_way ? ", or say --overwrite" : ""));
}

Finish save(const Globals& globals, const FileFlags& flags) {
    if (const auto connected = await_connection(globals); !connected.ok()) return fail(connected.error());
    const Interruption interruption;
    std::optional<Progress> progress;
    const auto show_progress = [&](std::uint64_t bytes, std::uint64_t total) {
        if (!progress) progress.emplace("MiB saved", total >> 20);
        progress->at(bytes >> 20);
    };
    const auto saved =
        save_backup(connect(globals), flags.file,
                    {.progress = show_progress,
                     .notice = [](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); },
                     .cancelled = [&] { return interruption.signal() != 0; },
                     .overwrite = flags.overwrite});
    if (!saved.ok()) return fail_to_write(flags, saved.error());
    return done(globals, "Snapshot saved at " + flags.file, *saved);
}

// --- status, verify ---

void add_file_flags(CLI::App& app, FileFlags& flags) {
    add_required(app, "FILE", flags.file, "A backup, as snapshot save makes it");
}

Finish status(const Globals& globals, const FileFlags& flags) {
    auto in = open_input(flags.file);
    if (!in.ok()) return unreadable(in.error());
    wire::BackupReader reader(*in);
    const auto head = reader.head();
    if (!head.ok()) return fail_on(flags.file, head.error());
    const BackupInfo info = wire::info_of(*head);
    std::error_code error;
    const auto size = std::filesystem::file_size(flags.file, error);
    if (error) return unreadable({Code::io, flags.file + " cannot be read: " + error.message()});
    if (size != info.bytes) {
        return fail(exit_input, flags.file + ": it has " + std::to_string(size) + " bytes, and should have " +
                                    std::to_string(info.bytes));
    }
    return {exit_ok, make_printer(globals.print)->backup(info), {}};
}

// Builds what a node would build.
Result<wire::BackupHead> verify_all(std::istream& in) {
    wire::BackupReader reader(in);
    auto head = reader.head();
    if (!head.ok()) return head;
    Progress progress("MiB verified", wire::backup_bytes(reader.encoded_head(), head->manifest) >> 20);
    wire::ImageReader image(machine::Limits{}, head->manifest);
    for (;;) {
        const auto chunk = reader.next();
        if (!chunk.ok()) return chunk.error();
        if (!*chunk) break;
        if (auto added = image.add((*chunk)->name, (*chunk)->bytes); !added.ok()) return added.error();
        progress.at(reader.offset() >> 20);
    }
    const auto machine = image.finish();
    if (!machine.ok()) return machine.error();
    return head;
}

Finish verify(const Globals& globals, const FileFlags& flags) {
    auto in = open_input(flags.file);
    if (!in.ok()) return unreadable(in.error());
    const auto verified = verify_all(*in);
    if (!verified.ok()) return fail_on(flags.file, verified.error());
    return {exit_ok, make_printer(globals.print)->backup(wire::info_of(*verified)), {}};
}

// --- restore ---

struct RestoreFlags {
    std::string file;
    std::string data_dir;
    std::uint64_t bump = 0;
};

void add_restore_flags(CLI::App& app, RestoreFlags& flags) {
    add_required(app, "FILE", flags.file, "A backup, as snapshot save makes it");
    add_required(app, "--data-dir", flags.data_dir, "A directory that is not there yet, or is empty");
    add_parsed(
        app, "--bump-revision", flags.bump, parse_decimal,
        {"N", not_a_number,
         "Go on from so many revisions later, and count all up to there as compacted; if not given: 0"});
}

Finish restore(const Globals& globals, const RestoreFlags& flags) {
    auto in = open_input(flags.file);
    if (!in.ok()) return unreadable(in.error());
    Progress progress("MiB restored", 0);
    const auto restored = storage::restore(
        *in, {.dir = flags.data_dir, .bump = flags.bump, .progress = [&](std::uint64_t bytes, std::uint64_t) {
                  progress.at(bytes >> 20);
              }});
    if (!restored.ok()) return fail_on(flags.file, restored.error());
    const machine::ImageHeader& header = restored->manifest.header;
    return done(globals,
                std::to_string(header.key_count) + " keys at revision " +
                    std::to_string(header.revision.value) + " restored to " + flags.data_dir +
                    "; restore the same for each node, then start them with kvd",
                wire::info_of(*restored));
}

// --- convert ---

struct ConvertFlags {
    std::string from;
    FileFlags to;
};

void add_convert_flags(CLI::App& app, ConvertFlags& flags) {
    add_required(app, "ETCD_FILE", flags.from, "As 'etcdctl snapshot save' makes it");
    add_save_flags(app, flags.to);
}

Result<void> write_backup(const FileFlags& flags, const ConvertedSnapshot& converted) {
    auto file = client::PartFile::open(flags.file, flags.overwrite);
    if (!file) return file.error();
    Result<void> written = file->truncate(0);
    if (written) written = file->append(wire::encode_backup_head(converted.head));
    for (const wire::SnapshotChunk& chunk : converted.chunks) {
        const wire::ChunkHeaderBytes header = wire::encode_chunk_header(wire::header_of(chunk));
        if (written) written = file->append({header.data(), header.size()});
        if (written) written = file->append(chunk.bytes);
    }
    return written ? file->finish() : written;
}

Finish convert(const Globals& globals, const ConvertFlags& flags) {
    auto in = open_input(flags.from);
    if (!in.ok()) return fail(exit_arguments, "ETCD_FILE: " + in.error().message);
    const Result<std::string> bytes = read_to_end(*in, flags.from);
    if (!bytes.ok()) return fail(bytes.error());
    Progress progress("records converted", 0);
    const auto converted =
        convert_etcd_snapshot(*bytes, [&](std::uint64_t records) { progress.at(records); });
    if (!converted.ok()) return fail_on(flags.from, converted.error());
    if (const Result<void> written = write_backup(flags.to, *converted); !written)
        return fail_to_write(flags.to, written.error());
    if (converted->users > 0)
        std::fprintf(stderr,
                     "etcd's %ju users and their roles are left out; 'kvctl user add' makes them anew\n",
                     std::uintmax_t{converted->users});
    const machine::ImageHeader& header = converted->head.manifest.header;
    return done(globals,
                std::to_string(header.key_count) + " keys and " + std::to_string(converted->leases) +
                    " leases at revision " + std::to_string(header.revision.value) + " written to " +
                    flags.to.file + "; 'kvctl snapshot restore' takes it",
                wire::info_of(converted->head));
}

}  // namespace

void add_snapshot_commands(CLI::App& app, Command& chosen) {
    CLI::App& group = add_group(app, "snapshot", "Makes, checks and restores backups",
                                "Example: kvctl snapshot save backup.kvb");
    add_command(
        group, chosen,
        {"save", "Writes a backup of the cluster to a file, while it goes on",
         "It has everything that was acknowledged before, whichever endpoint is asked; the first one\n"
         "that answers takes the snapshot. What is interrupted goes on when the same command is given\n"
         "again soon.\n\n"
         "Example: kvctl snapshot save /backup/$(date +%F).kvb"},
        add_save_flags, save);
    add_command(
        group, chosen,
        {"status", "Shows what a backup is of, from its first bytes",
         "Its hash, revision, keys, size, cluster and time. Checks the length, but reads only the head;\n"
         "snapshot verify reads all.\n\n"
         "Example: kvctl snapshot status backup.kvb -w table"},
        add_file_flags, status);
    add_command(
        group, chosen,
        {"verify", "Checks every byte of a backup; exit status 3 when it is no good",
         "Reads it all, builds in memory what a node would build of it, and says where the damage is.\n\n"
         "Example: kvctl snapshot verify backup.kvb"},
        add_file_flags, verify);
    add_command(
        group, chosen,
        {"restore", "Makes the data directory of a new cluster's node from a backup",
         "To be done for each node, with the same file and flags. Then each is started with kvd as for\n"
         "a new cluster, whose id is a new one even if all names, addresses and tokens are those of\n"
         "the old. Leases and keys with a time to live go on with the time that was left.\n\n"
         "Without --bump-revision, revisions that were given after the backup are given again for other\n"
         "changes: whoever saw the old ones would not notice. Give more than the cluster can have made\n"
         "since, and they are told \"compacted\" and read anew.\n\n"
         "Example: kvctl snapshot restore backup.kvb --data-dir /var/lib/kvbus --bump-revision 1000000000"},
        add_restore_flags, restore);
    add_command(
        group, chosen,
        {"convert", "Makes a backup from a snapshot of etcd",
         "It has the keys with their revisions, versions and past, and the leases, whose time begins anew.\n"
         "Users and roles are left out. It takes memory of about three times the snapshot's size.\n\n"
         "Example: kvctl snapshot convert etcd.db backup.kvb"},
        add_convert_flags, convert);
}

}  // namespace kvbus::kvctl
