// doctor: finds common trouble, and says what to do.
#include <algorithm>
#include <iterator>

#include "base/clock.h"
#include "kvctl/add_command.h"
#include "kvctl/kubernetes/plain_history.h"
#include "kvctl/monitor/examination.h"
#include "kvctl/offsite/findings.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"
#include "kvctl/undo/moments.h"

namespace kvbus::kvctl {
namespace {

std::string reach_text(const Survey& nodes) {
    bool is_recorded = false;
    std::chrono::milliseconds reach{};
    for (const auto& [member, report] : nodes) {
        if (!report) continue;
        is_recorded = is_recorded || report->status.disk_history_enabled != 0;
        reach = std::max(reach, std::chrono::milliseconds(report->status.disk_history_reach_ms));
    }
    if (!is_recorded)
        return "Undo reaches only to the last compaction. A member with disk-history = on keeps older "
               "changes.\n";
    if (reach.count() == 0) return "The history on disk is empty so far.\n";
    return "Undo reaches back to " + moment_text(time_of_day() - reach, time_of_day()) + ".\n";
}

Finish doctor(const Globals& globals) {
    Client& client = connect(globals);
    const auto members = members_as_advertised(globals);
    if (!members) return fail(members.error());
    auto [nodes, findings] = examine(globals, client, members->members);
    std::ranges::move(kubernetes::find_plain_history(globals, client), std::back_inserter(findings));
    Rows rows({{"", "kind"}, {"", "finding"}, {"", "wayOut"}});
    std::string text;
    for (const auto& [kind, what, remedy] : findings) {
        rows.add_row({Rows::text(kind), Rows::text(what), Rows::text(remedy)});
        text += kind + ": " + printable(what) + "\n  " + printable(remedy) + ".\n";
    }
    if (findings.empty())
        text = "Nothing found: all " + std::to_string(members->members.size()) +
               (witnesses_in(nodes).empty() ? " members" : " members and the witness") +
               " answer, and quorum, links, disks, memory, clocks and releases are in order.\n";
    for (const wire::OffsiteCopy& copy : offsite::copies_in(nodes))
        text += "Backup: " + printable(offsite::age_text(copy)) + ".\n";
    text += reach_text(nodes);
    return {findings.empty() ? exit_ok : exit_unhealthy,
            is_for_programs(globals.print.format) ? rows.printed(globals.print) : text,
            {}};
}

}  // namespace

void add_doctor_command(CLI::App& app, Command& chosen) {
    add_command(
        app, chosen,
        {"doctor", "Diagnoses common problems; exit status 5 if any are found",
         "The command checks for unreachable members, a quorum without margin, links that work one way, "
         "copied\n"
         "data directories, alarms, disks and memory that are nearly full, slow disks, clock skew,\n"
         "overload, mixed releases, unsuitable filesystems and an archive that is behind. For root it also\n"
         "finds who causes an overload, settings that differ, an unfinished key rotation, and plain old "
         "values\n"
         "of a resource that Kubernetes now encrypts. It changes "
         "nothing.\n\n"
         "Example: kvctl doctor"},
        doctor);
}

}  // namespace kvbus::kvctl
