// snapshot rotate and snapshot replay: scheduled full backups, and point-in-time recovery from an archive.
#include <algorithm>
#include <filesystem>
#include <thread>
#include <utility>

#include "base/clock.h"
#include "kvctl/add_command.h"
#include "kvctl/backup/backup_files.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/go_duration.h"
#include "kvctl/input.h"
#include "kvctl/interruption.h"
#include "kvctl/offsite/restore/state.h"
#include "kvctl/output.h"
#include "kvctl/progress.h"
#include "kvctl/text_forms.h"
#include "kvctl/undo/moments.h"
#include "storage/archive/replay.h"

namespace kvbus::kvctl {
namespace {

namespace fs = std::filesystem;

struct StoredBackup {
    fs::path path;
    wire::BackupHead head;
};

Result<StoredBackup> stored_backup(const fs::path& path) {
    auto in = open_input(path);
    if (!in) return in.error();
    auto head = wire::BackupReader(*in).head();
    if (!head) return Error{head.error().code, path.native() + ": " + head.error().message};
    return StoredBackup{path, std::move(*head)};
}

// Returns the given file, or a directory's *.kvb files with the oldest first.
Result<std::vector<StoredBackup>> backups_at(const fs::path& path) {
    std::vector<StoredBackup> backups;
    std::error_code error;
    if (!fs::is_directory(path, error)) {
        auto one = stored_backup(path);
        if (!one) return one.error();
        return std::vector{std::move(*one)};
    }
    for (fs::directory_iterator file(path, error), end; !error && file != end; file.increment(error)) {
        if (file->path().extension() != ".kvb") continue;
        auto backup = stored_backup(file->path());
        if (backup)
            backups.push_back(std::move(*backup));
        else
            write_warning(backup.error().message);
    }
    if (error) return Error{Code::io, path.native() + " cannot be read: " + error.message()};
    std::ranges::sort(backups, {}, [](const StoredBackup& backup) { return backup.head.taken; });
    return backups;
}

Result<LoadedBackup> load_backup_at(const fs::path& path) {
    auto in = open_input(path);
    if (!in) return in.error();
    return load_backup(*in);
}

Result<storage::Replayed> bring_forward(LoadedBackup& backup, const std::string& archive,
                                        std::optional<Moment> until, Index through = {}) {
    Progress progress("entries replayed", 0);
    return storage::replay_archive(
        backup.machine, {archive, backup.head.cluster, backup.head.manifest.meta.last, until, through,
                         [&](std::uint64_t entries) { progress.at(entries); }});
}

// --- rotate ---

struct RotateFlags {
    std::string dir;
    Duration keep = std::chrono::hours{168};
    std::string archive;
};

void add_rotate_flags(CLI::App& app, RotateFlags& flags) {
    add_required(app, "DIR", flags.dir, "The backup directory; created if missing");
    add_parsed(app, "--keep", flags.keep, parse_duration,
               {"DURATION", "is no duration such as 168h", "Delete older backups, except the newest of those",
                false, "168h"});
    add_optional(app, "--archive", flags.archive, "A member's archive-dir, which is then verified too");
}

Result<wire::BackupHead> verified_head(const fs::path& path) {
    auto in = open_input(path);
    if (!in) return in.error();
    const Result<VerifiedBackup> verified = verify_backup(*in);
    if (!verified) return verified.error();
    return verified->head;
}

// The name has no colon, which scp and tar would read as the end of a host name.
std::string rotated_name(Moment time) {
    std::string name = "kvbus-" + utc_text(time) + ".kvb";
    std::erase(name, ':');
    return name;
}

// Returns the files that rotate has created and that have this suffix, the oldest first.
std::vector<fs::path> rotated_files(const std::string& dir, const std::string& ending) {
    const auto shape_of = [](std::string name) {
        std::ranges::replace_if(
            name, [](char letter) { return letter >= '0' && letter <= '9'; }, '0');
        return name;
    };
    std::vector<fs::path> files;
    std::error_code error;
    for (fs::directory_iterator file(dir, error), end; !error && file != end; file.increment(error))
        if (shape_of(file->path().filename()) == shape_of(rotated_name({})) + ending)
            files.push_back(file->path());
    std::ranges::sort(files);
    return files;
}

std::size_t remove_files(const std::vector<fs::path>& files) {
    return std::ranges::count_if(files, [](const fs::path& file) {
        std::error_code error;
        if (!fs::remove(file, error) && error)
            write_warning(file.native() + " cannot be removed: " + error.message());
        return !error;
    });
}

// The newest intact expired backup stays, since recovery to the start of --keep needs it. So a long downtime
// or a clock jump never deletes all backups.
std::size_t remove_old_backups(const RotateFlags& flags, Moment now) {
    const std::string first_kept = rotated_name(now - std::min(now, std::chrono::floor<Moment>(flags.keep)));
    std::vector<fs::path> old = rotated_files(flags.dir, "");
    std::erase_if(old, [&](const fs::path& file) { return file.filename().native() >= first_kept; });
    for (; old.size() > 1; old.pop_back()) {
        const Result<wire::BackupHead> head = verified_head(old.back());
        if (head) break;
        write_warning(old.back().native() + ": " + head.error().message + "; an older backup is kept");
    }
    if (!old.empty()) old.pop_back();
    return remove_files(old);
}

// Checks that the previous backup and the archive reproduce the new backup. Returns the message to print.
Result<std::string> verify_archive(const std::string& archive, const StoredBackup& before,
                                   const wire::BackupHead& now) {
    constexpr std::chrono::seconds catch_up_timeout{5};  // for a node that is a little behind
    auto backup = load_backup_at(before.path);
    if (!backup) return Error{backup.error().code, before.path.native() + ": " + backup.error().message};
    raft::EntryId& last = backup->head.manifest.meta.last;
    const Index through = now.manifest.meta.last.index;
    for (Instant moved = monotonic_now();; std::this_thread::sleep_for(between_looks)) {
        const auto replayed = bring_forward(*backup, archive, std::nullopt, through);
        if (!replayed && replayed.error().code == Code::name_not_found)
            return "\n" + replayed.error().message + ", so only whole backups can be restored";
        if (!replayed) return replayed.error();
        if (std::exchange(last, replayed->last) != replayed->last) moved = monotonic_now();
        if (last.index == through) break;
        if (monotonic_now() - moved > catch_up_timeout)
            return Error{Code::timeout, "the archive " + archive + " ends before entry " +
                                            std::to_string(last.index.value + 1) +
                                            ": no member writes it any more, or its disk is full"};
    }
    if (backup->machine.state_hash() != now.manifest.header.state_hash)
        return Error{Code::damaged,
                     before.path.native() + " and the archive give another state than the new backup has"};
    return "\nThe archive leads from " + before.path.filename().native() + " to the same state";
}

Finish rotate(const Globals& globals, const RotateFlags& flags) {
    std::error_code error;
    fs::create_directories(flags.dir, error);
    if (error) return fail(exit_input, "DIR: " + flags.dir + " cannot be made: " + error.message());
    auto earlier = backups_at(flags.dir);
    if (!earlier) return fail(earlier.error());
    const Moment begun = time_of_day();
    const fs::path file = fs::path(flags.dir) / rotated_name(begun);
    // No later run resumes a part, which may have filled the disk.
    remove_files(rotated_files(flags.dir, ".part"));
    const auto saved = download_backup(globals, file, true);
    if (!saved) fs::remove(file.native() + ".part", error);
    if (!saved) return fail(saved.error());
    const Result<wire::BackupHead> head = verified_head(file);
    if (!head) return fail_on(file, head.error());
    std::erase_if(*earlier, [&](const StoredBackup& each) {
        return each.head.cluster != saved->cluster ||
               each.head.manifest.meta.last.index > head->manifest.meta.last.index;
    });
    const auto verified = flags.archive.empty() || earlier->empty()
                              ? std::string()
                              : verify_archive(flags.archive, earlier->back(), *head);
    const std::size_t removed = remove_old_backups(flags, begun);
    Finish finish = done_with(globals,
                              "Snapshot saved at " + file.native() + " and verified; old ones removed: " +
                                  std::to_string(removed) + (verified ? *verified : ""),
                              *saved);
    if (verified) return finish;
    return {exit_input,
            finish.out,
            {verified.error().message + "; moments between the last two backups may not be restorable"}};
}

// --- replay ---

struct ReplayFlags {
    std::string file;
    std::string from;
    std::string archive;
    offsite::SourceFlags source;
    bool overwrite = false;
};

void add_replay_flags(CLI::App& app, ReplayFlags& flags) {
    add_required(app, "FILE", flags.file, "The backup to write");
    add_required(app, "--from", flags.from,
                 "A backup, a directory from which the last backup before --until is chosen, or the URL of "
                 "an off-site copy");
    add_optional(app, "--archive", flags.archive,
                 "A member's archive-dir, or a copy of it; an off-site copy needs none");
    offsite::add_identity_flag(app, flags.source);
    offsite::add_target_flags(app, flags.source);
    add_switch(app, "--overwrite", flags.overwrite, "Replace FILE, once the new backup is complete");
}

Finish write_replayed(const Globals& globals, const ReplayFlags& flags, LoadedBackup& state) {
    wire::BackupHead& head = state.head;
    const storage::ImageSource image = storage::image_source_of(state.machine);
    auto manifest = storage::measure_image(head.manifest.meta, image);
    if (!manifest) return fail(manifest.error());
    head.manifest = std::move(*manifest);
    if (const auto written = write_backup(flags.file, flags.overwrite, head, image); !written)
        return fail_to_write(flags.file, flags.overwrite, written.error());
    return done_with(globals,
                     std::to_string(head.manifest.header.key_count) + " keys at revision " +
                         std::to_string(head.manifest.header.revision.value) + ", as of " +
                         utc_text(head.taken) + ", written to " + flags.file +
                         "; 'kvctl snapshot restore' takes it",
                     wire::info_of(head));
}

Finish replay_copy(const Globals& globals, const ReplayFlags& flags) {
    if (!flags.archive.empty())
        return fail(exit_arguments, "an off-site copy has its own log; leave out --archive");
    Result<LoadedBackup> state = offsite::load_state(flags.from, flags.source);
    return state ? write_replayed(globals, flags, *state) : fail(exit_input, state.error().message);
}

Finish replay(const Globals& globals, const ReplayFlags& flags) {
    if (offsite::is_copy(flags.from)) return replay_copy(globals, flags);
    if (flags.archive.empty()) return fail(exit_arguments, "--archive is required");
    if (flags.source.target.revision)
        return fail(exit_arguments, "--rev needs an off-site copy; use --until");
    const std::optional<Moment> until = flags.source.target.until;
    auto backups = backups_at(flags.from);
    if (!backups) return fail(exit_input, "--from: " + backups.error().message);
    if (backups->empty()) return fail(exit_input, "--from: " + flags.from + " has no backup, *.kvb");
    const Moment oldest = backups->front().head.taken;
    std::erase_if(*backups, [&](const StoredBackup& each) { return until && each.head.taken > *until; });
    if (backups->empty())
        return fail(exit_input, "--until: " + utc_text(until.value_or(oldest)) +
                                    " is before the oldest backup, of " + utc_text(oldest));
    const fs::path& base = backups->back().path;
    auto backup = load_backup_at(base);
    if (!backup) return fail_on(base, backup.error());
    const auto replayed = bring_forward(*backup, flags.archive, until);
    if (!replayed)
        return fail(exit_input,
                    replayed.error().message + "; try the archive of another member, or another moment");

    wire::BackupHead& head = backup->head;
    head.taken = replayed->written.value_or(head.taken);
    head.manifest.meta.last = replayed->last;
    if (until && replayed->is_at_end) write_warning("the archive has nothing after " + utc_text(head.taken));
    if (replayed->may_lack_entries)
        write_warning(
            "the member may have been down or behind at that moment; the archive of another one "
            "may have more");
    return write_replayed(globals, flags, *backup);
}

}  // namespace

void add_archive_commands(CLI::App& group, Command& chosen) {
    add_command(group, chosen,
                {"rotate", "Saves a backup into a directory, verifies it, and removes old ones",
                 "Old backups are deleted only after the new one is verified, and only if this command "
                 "created them. With\n"
                 "--archive the previous backup is replayed up to the new one, and must give the same state; "
                 "else the\n"
                 "exit status is 3. The package's kvbus-backup.timer runs this every day.\n\n"
                 "The command needs the memory of snapshot verify; with --archive, memory for one copy of "
                 "the state.\n\n"
                 "Example: kvctl snapshot rotate /backup --keep 336h"},
                add_rotate_flags, rotate);
    add_command(group, chosen,
                {"replay", "Point-in-time recovery: replays an archive onto a backup",
                 "The result has the entries that the archiving member had applied by that time, on that "
                 "member's clock. The command works offline, and needs memory for one copy of the state.\n\n"
                 "Example: kvctl snapshot replay noon.kvb --from /backup --archive /archive --until "
                 "2026-12-26T12:00Z"},
                add_replay_flags, replay);
}

}  // namespace kvbus::kvctl
