// doctor: finds common trouble, and says what to do.
#include "kvctl/add_command.h"
#include "kvctl/monitor/examination.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

Finish doctor(const Globals& globals) {
    Client& client = connect(globals);
    const auto members = members_as_advertised(globals);
    if (!members) return fail(members.error());
    const std::vector<Finding> findings = examine(globals, client, members->members).findings;
    Rows rows({{"", "kind"}, {"", "finding"}, {"", "wayOut"}});
    std::string text;
    for (const auto& [kind, what, remedy] : findings) {
        rows.add_row({Rows::text(kind), Rows::text(what), Rows::text(remedy)});
        text += kind + ": " + printable(what) + "\n  " + printable(remedy) + ".\n";
    }
    if (findings.empty())
        text = "Nothing found: all " + std::to_string(members->members.size()) +
               " members answer, and quorum, links, disks, memory, clocks and releases are in order.\n";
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
         "mixed releases, unsuitable filesystems and an archive that is behind. For root it also finds\n"
         "settings that differ and an unfinished key rotation. It changes nothing.\n\n"
         "Example: kvctl doctor"},
        doctor);
}

}  // namespace kvbus::kvctl
