#include "kvctl/add_command.h"
#include "kvctl/each_endpoint.h"

namespace kvbus::kvctl {
namespace {

// Each node knows of its own alarms only.
Finish list_alarms(const Globals& globals) {
    Result<Targets> asked = targets(globals, true);
    // A node that serves nobody has an alarm that says why.
    if (!asked.ok() && asked.error().code == Code::wrong_cluster) asked = targets(globals, false);
    if (!asked.ok()) return fail(asked.error());
    Statuses statuses = ask_for_status(globals, *asked);
    statuses.finish.out = make_printer(globals.print)->alarms(statuses.nodes);
    return std::move(statuses.finish);
}

}  // namespace

void add_alarm_commands(CLI::App& app, Command& chosen) {
    CLI::App& group = add_group(app, "alarm", "Shows active alarms", "Example: kvctl alarm list -w table");
    add_command(group, chosen,
                {"list",
                 "Lists the alarms of all members: NOSPACE, MEMORY, CORRUPT, SPLIT, WITNESS; alarms clear "
                 "automatically",
                 "Example: kvctl alarm list -w table"},
                list_alarms);
}

}  // namespace kvbus::kvctl
