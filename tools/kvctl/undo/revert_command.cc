// revert: shows what an earlier state differs in, asks, and writes that state as a new revision.
#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>

#include <unistd.h>

#include "kvctl/add_command.h"
#include "kvctl/backup/backup_files.h"
#include "kvctl/browse/prefix_hint.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/input.h"
#include "kvctl/interruption.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "kvctl/range_pages.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"
#include "kvctl/undo/revert.h"
#include "kvctl/undo/times.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t previewed_changes_max = 50, previewed_value_bytes_max = 100;

struct RevertFlags {
    KeyArguments keys;
    Revision revision;
    std::optional<Moment> at;
    std::optional<std::string> backup;
    bool is_confirmed = false, is_dry_run = false, is_in_parts = false, is_without_leases = false;
};

void add_revert_flags(CLI::App& app, RevertFlags& flags) {
    add_required(app, "KEY", flags.keys.key, "The key");
    add_switch(app, "--prefix", flags.keys.prefix, "All keys that begin with KEY; all keys if that is \"\"");
    add_parsed(app, "--rev", flags.revision, parse_revision,
               {"N", not_a_number, "Go back to the state at this revision"});
    add_at_flag(app, flags.at,
                "Go back to this time, instead of --rev: 10m (ago), 14:05, or a date and time");
    add_optional(app, "--from", flags.backup,
                 "Take the old values from this backup file, which is read into memory");
    add_switch(app, "-y,--yes", flags.is_confirmed, "Do not ask");
    add_switch(app, "--dry-run", flags.is_dry_run,
               "List all changes with their whole values, and write nothing");
    add_switch(app, "--in-parts", flags.is_in_parts,
               "Allow several transactions, for more than one can take");
    add_switch(app, "--without-leases", flags.is_without_leases,
               "Also restore keys whose lease has ended; they will not expire");
}

std::string keys_text(std::size_t count) {
    return std::to_string(count) + (count == 1 ? " key" : " keys");
}

struct BackupReader {
    const machine::Machine& store;

    [[nodiscard]] Result<GetResult> get(const std::string& key, const GetOptions& options) const {
        const machine::RangeResult found = store.range({.key = key,
                                                        .range_end = options.range_end,
                                                        .limit = options.limit,
                                                        .revision = options.revision});
        if (found.code != Code::ok) return Error{found.code, "--from: the backup's keys cannot be read"};
        GetResult page{.more = found.more};
        for (const machine::Record& record : found.records)
            page.kvs.emplace_back(machine::owned(record)).ttl =
                store.time_to_live(record.key, options.revision);
        return page;
    }
};

Result<PageSource> pages_of_backup(Client& client, const std::string& path, const KeyRange& range,
                                   Revision revision) {
    auto in = open_input(path);
    if (!in) return Error{Code::invalid_argument, "--from: " + in.error().message};
    Result<LoadedBackup> loaded = load_backup(*in);
    if (!loaded) return Error{Code::invalid_argument, "--from: " + path + ": " + loaded.error().message};
    if (const auto list = client.members(); list && list->header.cluster != loaded->head.cluster)
        write_warning(path + " is a backup of another cluster, or of this one before it was restored");
    const auto store = std::make_shared<machine::Machine>(std::move(loaded->machine));
    if (revision && (revision < store->compacted() || revision > store->revision()))
        return Error{Code::invalid_argument,
                     "--rev: the backup has revisions " +
                         std::to_string(std::max<std::uint64_t>(store->compacted().value, 1)) + " to " +
                         std::to_string(store->revision().value)};
    return PageSource(
        [store, pager = pager_of(range, revision)]() mutable { return pager.next(BackupReader{*store}); });
}

Result<RevertPlan> make_plan(const Globals& globals, const RevertFlags& flags, const KeyRange& range,
                             Revision revision) {
    Client& client = connect(globals);
    client::Pager past = pager_of(range, revision, true);
    const Result<PageSource> wanted = flags.backup ? pages_of_backup(client, *flags.backup, range, revision)
                                                   : PageSource([&] { return past.next(client); });
    if (!wanted) return wanted.error();
    Progress progress("", 0);
    const auto report = [&](std::uint64_t count, std::uint64_t total) {
        progress.set_stage("keys compared", total);
        progress.at(count);
    };
    Result<RevertPlan> plan = plan_revert(
        client, range, *wanted, {.restores_without_leases = flags.is_without_leases, .progress = report});
    if (plan || plan.error().code != Code::compacted || flags.backup) return plan;
    return Error{Code::compacted,
                 plan.error().message + ". Take the old values from a backup, with --from FILE"};
}

std::string preview_line(Change change, bool hex) {
    for (std::optional<KeyValue>* side : {&change.before, &change.after})
        if (*side && (*side)->value.size() > previewed_value_bytes_max)
            (*side)->value = (*side)->value.substr(0, previewed_value_bytes_max) + "... (" +
                             size_text((*side)->value.size()) + ")";
    return change_line(change, hex);
}

bool show_plan(const Globals& globals, const RevertPlan& plan, bool is_whole) {
    const bool is_json = is_for_programs(globals.print.format);
    const std::size_t shown =
        is_whole || is_json ? plan.changes.size() : std::min(plan.changes.size(), previewed_changes_max);
    for (const Change& change : std::span(plan.changes).first(shown)) {
        if (!write_out(is_json    ? change_json(change, globals.print.text)
                       : is_whole ? change_line(change, globals.print.hex)
                                  : preview_line(change, globals.print.hex)))
            return false;
    }
    if (!plan.skipped.empty())
        write_warning("left out: " + keys_text(plan.skipped.size()) + " whose lease has ended, such as " +
                      go_quoted(plan.skipped.front().after->key) +
                      "; --without-leases restores such keys for good");
    if (const auto first = std::ranges::find_if(plan.changes, drops_ttl); first != plan.changes.end())
        write_warning("the TTL of " + keys_text(std::ranges::count_if(plan.changes, drops_ttl)) +
                      " is removed, such as that of " + go_quoted(first->after->key) +
                      "; the history does not tell whether there was one before");
    return shown == plan.changes.size() ||
           write_out("... and " + std::to_string(plan.changes.size() - shown) +
                     " more; --dry-run lists all\n");
}

bool confirms(const std::string& question) {
    std::fputs((question + " [y/N] ").c_str(), stderr);
    std::array<char, 256> line{};
    const ssize_t size = read(STDIN_FILENO, line.data(), line.size());
    const std::string_view answer(line.data(), std::max<ssize_t>(size, 0));
    return answer == "y\n" || answer == "Y\n" || answer == "yes\n";
}

Finish write_plan(const Globals& globals, const RevertPlan& plan, const std::string& again) {
    const Interruption interruption;
    Progress progress("keys reverted", plan.changes.size());
    std::size_t done = 0;
    const Result<Revision> revision = apply_revert(connect(globals), plan, [&](std::size_t written) {
        progress.at(done = written);
        return interruption.signal() == 0;
    });
    const std::string total = std::to_string(plan.changes.size());
    if (revision)
        return {exit_ok,
                is_for_programs(globals.print.format)
                    ? ""
                    : "Reverted " + keys_text(plan.changes.size()) + " at revision " +
                          std::to_string(revision->value) + "\n",
                {}};
    const bool may_have_written = done > 0 || revision.error().code == Code::outcome_unknown;
    return fail({revision.error().code, revision.error().message +
                                            (may_have_written ? "; at least " + std::to_string(done) +
                                                                    " of " + total + " keys are reverted"
                                                              : "; nothing was written") +
                                            ". Run the command again" + again + " to see what is left"});
}

Finish revert(const Globals& globals, const RevertFlags& flags) {
    if (flags.keys.names_nothing())
        return fail(exit_input, "KEY is empty; with --prefix that means all keys");
    if (!flags.revision && !flags.at && !flags.backup)
        return fail(exit_arguments, "say which state to go back to, with --rev (1 or more), --at or --from");
    if (flags.at && flags.backup)
        return fail(exit_arguments, "a backup has no times; use --rev with --from, or --from alone");
    const auto range = key_range(flags.keys);
    if (!range) return fail(exit_arguments, range.error().message);
    const Result<Revision> revision = revision_meant(globals, flags.revision, flags.at);
    if (!revision) return fail(revision.error());
    const Result<RevertPlan> plan = make_plan(globals, flags, *range, *revision);
    if (!plan) return fail(plan.error());
    if (!show_plan(globals, *plan, flags.is_dry_run)) return fail(exit_error, cannot_write);
    if (plan->changes.empty() && !flags.keys.prefix) warn_if_folder(connect(globals), flags.keys.key);
    if (plan->changes.empty())
        return {exit_ok, is_for_programs(globals.print.format) ? "" : "Nothing to revert\n", {}};
    const bool needs_parts =
        count_for_one_transaction(plan->changes) < plan->changes.size() && !flags.is_in_parts;
    if (flags.is_dry_run && needs_parts) write_warning("so many changes need --in-parts");
    if (flags.is_dry_run) return {};

    const std::string count = std::to_string(plan->changes.size()), number = std::to_string(revision->value);
    if (needs_parts)
        return fail(exit_input,
                    "these " + count +
                        " changes are too much for one transaction; nothing was written. With --in-parts, "
                        "others see the keys partly reverted until the command has ended");
    if (!flags.is_confirmed && isatty(STDIN_FILENO) == 0)
        return fail(exit_arguments,
                    "there is no terminal to ask at; nothing was written. Confirm with --yes");
    const std::string& cluster = globals.context.empty() ? globals.endpoints.front() : globals.context;
    if (!flags.is_confirmed && !confirms("Revert " + keys_text(plan->changes.size()) + " in " + cluster +
                                         " to " + (flags.backup ? "the backup" : "revision " + number) + "?"))
        return fail(exit_error, "not confirmed; nothing was written");
    return write_plan(globals, *plan, flags.at ? ", with --rev " + number + " instead of --at," : "");
}

}  // namespace

void add_revert_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"revert", "Undoes changes of a key or a prefix, by writing an earlier state again",
                 "It shows the changes as diff does, asks, and writes them as one new revision. If one of "
                 "the keys was "
                 "written meanwhile, it writes nothing, and the exit status is 6. Keys that were created "
                 "later are deleted. "
                 "A key gets its former lease; if that has ended, the key is not reverted. A deleted key "
                 "that had a TTL comes back without one.\n\n"
                 "Examples: kvctl revert planet/mars --rev 7\n"
                 "          kvctl revert --prefix planet/ --at 10m\n"
                 "          kvctl revert --prefix planet/ --from yesterday.kvb --yes"},
                add_revert_flags, revert);
}

}  // namespace kvbus::kvctl
