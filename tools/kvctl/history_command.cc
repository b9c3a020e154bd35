#include <algorithm>
#include <iterator>
#include <utility>

#include "kvctl/add_command.h"
#include "kvctl/browse/prefix_hint.h"
#include "kvctl/change_history.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/interruption.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "kvctl/revision_diff.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"
#include "kvctl/undo/times.h"
#include "kvctl/values/value_printer.h"

namespace kvbus::kvctl {
namespace {

struct HistoryFlags {
    std::string key;
    bool prefix = false;
    std::uint64_t limit = 0;
    RevisionPair revisions;
    std::optional<Moment> at;
    bool with_times = false;
    values::ValueFlags decoding;
};

void add_flags(CLI::App& app, HistoryFlags& flags) {
    add_required(app, "KEY", flags.key, "The key");
    add_switch(app, "--prefix", flags.prefix, "All keys that begin with KEY; all keys if that is \"\"");
    add_parsed(app, "--rev", flags.revisions, parse_revision_pair,
               {"A[..B]", "is neither a revision nor two with .. between them, as in 7 or 7..12",
                "Only changes from revision A to B, both included; to now, if there is no B", false, "all"});
    add_parsed(app, "--limit", flags.limit, parse_decimal,
               {"N", not_a_number, "Only the last N of these changes; 0: all", false, "0"});
    add_at_flag(app, flags.at,
                "Only changes since this time, instead of --rev: 10m (ago), 14:05, or a date and time");
    add_switch(app, "--times", flags.with_times, "Show when each change was made, approximately and in UTC");
    values::add_value_flags(app, flags.decoding);
}

Finish with_times(const Globals& globals, const std::vector<WatchEvent>& changes) {
    TimeLookup times(globals, connect(globals));
    const auto bytes = [&](const std::string& given) -> Rows::Cell {
        return {globals.print.hex ? hex_bytes(given) : printable(given), json_string(base64(given))};
    };
    Rows rows(
        {{"REVISION", "revision"}, {"TIME", "time"}, {"TYPE", "type"}, {"KEY", "key"}, {"VALUE", "value"}});
    for (const WatchEvent& change : changes) {
        const std::optional<Moment> time = times.time_of(change.kv.mod_revision);
        rows.add_row({Rows::number(change.kv.mod_revision.value),
                      time ? Rows::text(utc_text(*time)) : Rows::Cell{"unknown", "null"},
                      Rows::text(std::string(type_of(change))), bytes(change.kv.key),
                      bytes(change.kv.value)});
    }
    return {exit_ok, rows.printed(globals.print), {}};
}

const KeyValue* previous_of(const WatchEvent& change) {
    return change.previous ? &*change.previous : nullptr;
}

Finish by_field(const Globals& globals, const HistoryFlags& flags, const std::vector<WatchEvent>& changes,
                values::ValuePrinter& decoded) {
    TimeLookup times(globals, connect(globals));
    for (const WatchEvent& change : changes) {
        std::string heading = std::to_string(change.kv.mod_revision.value) + " ";
        const std::optional<Moment> time =
            flags.with_times ? times.time_of(change.kv.mod_revision) : std::nullopt;
        if (flags.with_times) heading += time ? utc_text(*time) + " " : "unknown ";
        heading += std::string(type_of(change)) + " " + go_quoted(change.kv.key) + "\n";
        if (!write_out(heading + decoded.change(previous_of(change), change.is_put ? &change.kv : nullptr)))
            return fail(exit_error, cannot_write);
    }
    return {};
}

// The formats whose lines stand alone are written as they come; with a limit nothing is known to be among the
// last before the end.
bool as_it_comes(Format format, const HistoryFlags& flags) {
    return flags.limit == 0 && !flags.with_times && !flags.decoding.any() &&
           (format == Format::simple || format == Format::jsonl || format == Format::fields);
}

Finish history(const Globals& globals, const HistoryFlags& flags) {
    const KeyArguments keys{.key = flags.key, .prefix = flags.prefix};
    if (keys.names_nothing()) return fail(exit_input, "KEY is empty; with --prefix that means all keys");
    const KeyRange range = *key_range(keys);
    if (flags.revisions.after && flags.revisions.after < flags.revisions.before)
        return fail(exit_arguments, "--rev: the second revision is before the first");
    auto decoded = values::ValuePrinter::make(flags.decoding, globals.print);
    if (!decoded.ok()) return fail(exit_arguments, decoded.error().message);
    HistorySource source(globals, connect(globals));
    auto first = revision_meant(globals, flags.revisions.before, flags.at);
    if (flags.at && first.ok()) {
        const Revision next{first->value + 1};
        const auto held = read_history(source, {range, next, next, history_timeout, true},
                                       [](std::vector<WatchEvent>&) { return false; });
        first = held.ok() ? Result<Revision>(next) : held.error();
    }
    if (!first.ok() && first.error().code == Code::compacted) {
        write_warning("the history or its times begin later than --at, so all changes are shown");
        first = Revision{};
    }
    if (!first.ok()) return fail(first.error());
    PrintOptions print = globals.print;
    if (!print.chosen) print.format = Format::table;
    const auto printer = make_printer(print);

    Progress progress("changes read", 0);
    std::vector<WatchEvent> kept;
    std::uint64_t read = 0;
    bool written = true;
    const Interruption interruption;
    const auto take = [&](std::vector<WatchEvent>& changes) {
        progress.at(read += changes.size());
        if (as_it_comes(print.format, flags)) {
            written = write_out(printer->history(changes));
        } else {
            kept.insert(kept.end(), std::make_move_iterator(changes.begin()),
                        std::make_move_iterator(changes.end()));
            if (flags.limit > 0 && kept.size() > flags.limit)
                kept.erase(kept.begin(), kept.end() - static_cast<std::ptrdiff_t>(flags.limit));
        }
        return written && !interruption.over();
    };
    const auto patience = std::chrono::ceil<std::chrono::milliseconds>(globals.timeout);
    const HistoryRange wanted{.keys = range,
                              .first = *first,
                              .last = flags.revisions.after,
                              .patience = patience,
                              .with_previous = decoded->may_decode(),
                              .on_gap = [](const HistoryGap& gap) { write_warning(gap.text()); }};
    const auto done = read_history(source, wanted, take);
    if (const auto warning = source.unrecorded_warning(range)) write_warning(*warning);
    if (!written) return fail(exit_error, cannot_write);
    if (!done.ok()) return fail(done.error());
    if (interruption.over()) return fail(exit_error, "interrupted");
    if (read == 0 && !flags.prefix) warn_if_folder(connect(globals), flags.key);
    if (as_it_comes(print.format, flags)) return {};
    const auto is_decoded = [&](const WatchEvent& change) {
        return decoded->should_decode(&change.kv) || decoded->should_decode(previous_of(change));
    };
    if (std::ranges::any_of(kept, is_decoded)) return by_field(globals, flags, kept, *decoded);
    for (WatchEvent& change : kept)
        change.previous.reset();  // The table would show a further column.
    if (flags.with_times) return with_times(globals, kept);
    return {exit_ok, printer->history(kept), {}};
}

}  // namespace

void add_history_command(CLI::App& app, Command& chosen) {
    add_command(
        app, chosen,
        {"history", "Shows the MVCC history of a key, oldest first",
         "Compacted changes come from the members' history on disk. The value at the beginning of the "
         "history comes first. The default format is table. At a terminal, changes of "
         "Kubernetes objects are listed by field.\n\n"
         "Examples: kvctl history planet/mars\n"
         "          kvctl history --prefix planet/ --limit 20\n"
         "          kvctl history --prefix planet/ --at 10m --times\n"
         "          kvctl history --prefix \"\" --rev 100..200 -w jsonl --text"},
        add_flags, history);
}

}  // namespace kvbus::kvctl
