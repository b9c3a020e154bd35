// doctor: finds common trouble, and says what to do.
#include "client/extensions.h"
#include "kvctl/add_command.h"
#include "kvctl/monitor/diagnosis.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

Finish doctor(const Globals& globals) {
    Client& client = connect(globals);
    const auto members = members_with_endpoints(globals);
    if (!members) return fail(members.error());
    Survey nodes = survey(client, members->members);
    const auto auth = globals.keys.empty() ? Result<AuthResult>(AuthResult{})
                                           : client::auth(client, wire::AuthRequest{.serializable = true});
    const bool may_see_settings = auth && (!auth->state.is_enabled || !auth->state.nodes.empty());
    for (auto& [member, seen] : nodes) {
        if (!seen || !may_see_settings) continue;
        if (auto list = client.settings(member.client_url)) seen->settings = std::move(list->settings);
    }
    const std::vector<Finding> findings = diagnose(nodes, auth ? auth->state : AuthState{});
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
