// doctor: finds common trouble, and says what to do.
#include "kvctl/add_command.h"
#include "kvctl/diagnosis.h"
#include "kvctl/rows.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

Finish doctor(const Globals& globals) {
    Client& client = connect(globals);
    const auto members = client.members();
    if (!members) return fail(members.error());
    const std::vector<Finding> findings = diagnose(survey(client, members->members));
    Rows rows({{"", "kind"}, {"", "finding"}, {"", "wayOut"}});
    std::string text;
    for (const auto& [kind, what, way_out] : findings) {
        rows.add_row({Rows::text(kind), Rows::text(what), Rows::text(way_out)});
        text += kind + ": " + printable(what) + "\n  " + printable(way_out) + ".\n";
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
        {"doctor", "Finds common trouble, and says what to do; exit status 5 when there is some",
         "It looks for members that do not answer, a quorum without margin, links that work one way, copied\n"
         "data directories, alarms, disks and memory that are nearly full, slow disks, clocks that are off,\n"
         "and mixed releases. It changes nothing.\n\n"
         "Example: kvctl doctor"},
        doctor);
}

}  // namespace kvbus::kvctl
