#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/history/old_state.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "kvctl/range_pages.h"
#include "kvctl/revision_diff.h"
#include "kvctl/undo/times.h"
#include "kvctl/values/value_printer.h"

namespace kvbus::kvctl {
namespace {

struct DiffFlags {
    std::string first;  // PREFIX, or B
    std::optional<std::string> second;
    RevisionPair revisions;
    std::optional<Moment> at;
    values::ValueFlags decoding;
};

void add_flags(CLI::App& app, DiffFlags& flags) {
    add_required(app, "PREFIX", flags.first, "The key prefix; \"\": all keys");
    add_optional(app, "PREFIX2", flags.second, "The prefix in the form diff --rev A B PREFIX");
    add_parsed(app, "--rev", flags.revisions, parse_revision_pair,
               {"A[,B]", "is neither a revision nor two with a comma or .. between them, as in 7 or 7..12",
                "From revision A to B; to now, if there is no B"});
    add_at_flag(app, flags.at,
                "From this time to now, instead of --rev: 10m (ago), 14:05, or a date and time");
    values::add_value_flags(app, flags.decoding);
}

std::string change_text(const Change& change, const PrintOptions& print, values::ValuePrinter& decoded) {
    const KeyValue* before = change.current ? &*change.current : nullptr;
    const KeyValue* after = change.target ? &*change.target : nullptr;
    if (decoded.should_decode(before) || decoded.should_decode(after))
        return change_heading(change, false) + "\n" + decoded.change(before, after);
    return is_json(print.format) ? change_json(change, print.text) : change_line(change, print.hex);
}

Finish diff(const Globals& globals, const DiffFlags& flags) {
    const Format format = globals.print.format;
    if (globals.print.demanded && format != Format::simple && !is_json(format))
        return fail(exit_arguments, "diff prints lines or JSON lines; use -w simple, json or jsonl");
    if (!flags.revisions.before && !flags.at)
        return fail(exit_arguments, "--rev is required, or --at; see kvctl diff --help");
    auto decoded = values::ValuePrinter::make(flags.decoding, globals.print);
    if (!decoded.ok()) return fail(exit_arguments, decoded.error().message);
    RevisionPair revisions = flags.revisions;
    if (flags.second) {
        const auto after = parse_revision(flags.first);
        if (!after || !*after || revisions.after) {
            return fail(exit_arguments,
                        "\"" + flags.first + "\" is no second revision; use diff --rev A B PREFIX");
        }
        revisions.after = *after;
    }
    const KeyRange range = *key_range({.key = flags.second.value_or(flags.first), .prefix = true});
    const auto first = revision_meant(globals, revisions.before, flags.at);
    if (!first.ok()) return fail(first.error());
    Client& client = connect(globals);
    const auto now = size_of(client, range, {});
    if (!now.ok()) return fail(now.error());

    Progress progress("keys compared", revisions.after ? 0 : now->keys);
    std::uint64_t compared = 0;
    HistorySource source(globals, client);
    const auto pages = [&](Revision at) {
        return pages_at(source, range.key, {.range_end = range.range_end, .revision = at});
    };
    RevisionDiff changes(pages(*first),
                         [&, after = pages(revisions.after ? revisions.after : now->revision)] {
                             auto page = after();
                             if (page.ok()) progress.at(compared += page->size());
                             return page;
                         });
    while (true) {
        const auto change = changes.next();
        if (!change.ok()) return fail(change.error());
        if (!*change) break;
        if (source.is_unrecorded(key_of(**change))) continue;
        if (!write_out(change_text(**change, globals.print, *decoded))) return fail(exit_error, cannot_write);
    }
    if (const auto warning = source.unrecorded_warning(range)) write_warning(*warning);
    return {};
}

}  // namespace

void add_diff_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"diff", "Shows what changed between two revisions",
                 "A line for each key: + KEY VALUE when it was added, - KEY VALUE when it was removed,\n"
                 "~ KEY BEFORE AFTER when it was written. At a terminal, Kubernetes objects are compared by "
                 "field.\n\n"
                 "Examples: kvctl diff --rev 7 planet/\n"
                 "          kvctl diff --rev 7 12 planet/\n"
                 "          kvctl diff --rev 7..12 \"\" -w json"},
                add_flags, diff);
}

}  // namespace kvbus::kvctl
