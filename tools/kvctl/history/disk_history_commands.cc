// disk-history status and erase.
#include "client/extensions.h"
#include "kvctl/add_command.h"
#include "kvctl/commands.h"
#include "kvctl/each_endpoint.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

Finish show_disk_history(const Globals& globals) {
    const Result<Targets> all = targets(globals, true);
    if (!all) return fail(all.error());
    auto [members, finish] = ask_for_status(globals, *all);
    Rows rows({{"MEMBER", "member"},
               {"RECORDS", "records"},
               {"SIZE", "bytes"},
               {"COMPLETE FROM REVISION", "firstRevision"},
               {"SINCE", "since"}});
    for (const wire::NodeStatus& member : members) {
        const bool records = member.disk_history_enabled != 0,
                   has_any = member.disk_history_first_revision != 0;
        const Rows::Cell none{"", "null"};
        const std::chrono::milliseconds since(member.time_of_day_ms - member.disk_history_reach_ms);
        rows.add_row({Rows::text(member.name),
                      {records ? "yes" : "no", records ? "true" : "false"},
                      Rows::size(member.disk_history_bytes),
                      has_any ? Rows::number(member.disk_history_first_revision) : none,
                      has_any ? Rows::text(utc_text(since)) : none});
    }
    finish.out = rows.printed(globals.print);
    return std::move(finish);
}

void add_erase_flags(CLI::App& app, bool& is_confirmed) {
    add_switch(app, "-y,--yes", is_confirmed, "Confirm that undo loses all compacted changes");
}

Finish erase_disk_history(const Globals& globals, const bool& is_confirmed) {
    if (!is_confirmed)
        return fail(exit_arguments,
                    "undo would lose all compacted changes; nothing was erased. Confirm with --yes");
    const Result<Targets> all = targets(globals, true);
    if (!all) return fail(all.error());
    auto [members, finish] = ask_for_status(globals, *all);
    for (const wire::NodeStatus& member : members) {
        const Result<wire::NodeStatus> erased = client::erase_disk_history(connect(globals), member.endpoint);
        if (erased) {
            finish.out +=
                "Erased " + size_text(member.disk_history_bytes) + " of history on " + member.name + "\n";
            continue;
        }
        finish.status = exit_status_of(erased.error().code);
        finish.errors.push_back(member.name + " may still have its history: " + erased.error().message);
    }
    return std::move(finish);
}

}  // namespace

void add_disk_history_commands(CLI::App& app, Command& chosen) {
    CLI::App& group =
        add_group(app, "disk-history", "The compacted changes that members keep on disk, for undo",
                  "Example: kvctl disk-history status");
    add_command(group, chosen,
                {"status", "Shows how far back each member's history on disk reaches without a gap",
                 "Example: kvctl disk-history status"},
                show_disk_history);
    add_command(
        group, chosen,
        {"erase", "Deletes the history on the disks of all members",
         "The members go on recording later changes. Old values also stay in the MVCC history until they are "
         "compacted, and in the log and snapshots until those are replaced. It needs the role root.\n\n"
         "Example: kvctl disk-history erase --yes"},
        add_erase_flags, erase_disk_history);
}

}  // namespace kvbus::kvctl
