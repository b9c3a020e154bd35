// changes: lists the deletions and changes of specs in a Kubernetes cluster.
#include <algorithm>

#include "kvctl/add_command.h"
#include "kvctl/commands.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/user_changes.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"
#include "kvctl/undo/times.h"

namespace kvbus::kvctl {
namespace {

struct ChangesFlags {
    std::string root{kubernetes::usual_root}, space;
    std::optional<Moment> at;
    std::uint64_t limit = 50;
};

void add_changes_flags(CLI::App& app, ChangesFlags& flags) {
    add_optional(app, "PREFIX", flags.root, "The API server's prefix, if that is not /registry/");
    add_optional(app, "--namespace", flags.space, "Only the changes in this namespace");
    add_at_flag(app, flags.at, "Only changes since this time: 10m (ago), 14:05, or a date and time");
    add_parsed(app, "--limit", flags.limit, parse_decimal,
               {"N", not_a_number, "Only the last N changes; 0: all", false, "50"});
}

Result<std::vector<kubernetes::UserChange>> last_user_changes(const Globals& globals,
                                                              const ChangesFlags& flags) {
    Result<Revision> since = revision_meant(globals, {}, flags.at);
    if (!since && since.error().code == Code::compacted) {
        write_warning("the history or its times begin later than --at, so all changes are shown");
        since = Revision{};
    }
    const Result<GetResult> now =
        since ? connect(globals).get(flags.root, {.count_only = true}) : since.error();
    if (!now) return now.error();
    const std::size_t limit = flags.limit == 0 ? SIZE_MAX : flags.limit;
    HistorySource source(globals, connect(globals));
    Progress progress("revisions read", now->header.revision.value - since->value);
    std::vector<kubernetes::UserChange> changes;
    for (Revision last = now->header.revision; last && changes.size() < limit;) {
        progress.at(now->header.revision.value - last.value);
        auto page = kubernetes::read_user_changes(
            source, {flags.root, flags.space, last, *since, limit - changes.size()});
        if (!page) return page.error();
        std::ranges::move(page->changes, std::back_inserter(changes));
        if (page->gap && changes.size() < limit) write_warning(page->gap->text());
        last = page->next;
    }
    changes.resize(std::min(changes.size(), limit));
    std::ranges::reverse(changes);
    return changes;
}

Finish list_changes(const Globals& globals, const ChangesFlags& flags) {
    if (!flags.root.ends_with('/'))
        return fail(exit_arguments, "PREFIX needs a final slash, as in /registry/");
    const auto changes = last_user_changes(globals, flags);
    if (!changes) return fail(changes.error());
    TimeLookup times(globals, connect(globals));
    Rows rows({{"REVISION", "revision"},
               {"TIME", "time"},
               {"CHANGE", "change"},
               {"KIND", "kind"},
               {"OBJECT", "object"},
               {"MANAGER", "manager"}});
    for (const kubernetes::UserChange& change : *changes) {
        const std::optional<Moment> time = times.time_of(change.revision);
        rows.add_row({Rows::number(change.revision.value),
                      time ? Rows::text(utc_text(*time)) : Rows::Cell{"unknown", "null"},
                      Rows::text(change.is_deletion ? "deleted" : "changed"), Rows::text(change.kind),
                      Rows::text(change.key.substr(flags.root.size())), Rows::text(change.manager)});
    }
    return {exit_ok, rows.printed(globals.print), {}};
}

}  // namespace

void add_changes_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"changes", "Lists the deletions and changes of specs in a Kubernetes cluster, oldest first",
                 "It leaves out creations, writes of the status, Pods, Nodes, objects that a controller "
                 "owns, and what "
                 "was deleted with its namespace or its CustomResourceDefinition. 'kvctl revert --object "
                 "OBJECT' undoes "
                 "a deletion, and 'kvctl revert /registry/OBJECT --only REVISION' a change.\n\n"
                 "Examples: kvctl changes\n"
                 "          kvctl changes --namespace shop --at 3d"},
                add_changes_flags, list_changes);
}

}  // namespace kvbus::kvctl
