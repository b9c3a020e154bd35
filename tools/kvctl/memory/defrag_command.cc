#include "client/extensions.h"
#include "kvctl/add_command.h"
#include "kvctl/commands.h"
#include "kvctl/each_endpoint.h"
#include "kvctl/endpoint_commands.h"
#include "kvctl/exit_status.h"
#include "kvctl/memory/breakdown.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

Finish defragment_nodes(const Globals& globals, const bool& whole_cluster) {
    const Result<Targets> asked = targets(globals, whole_cluster);
    if (!asked.ok()) return fail(asked.error());
    auto [nodes, finish] = ask_for_status(globals, *asked);
    for (const wire::NodeStatus& before : nodes) {
        auto after = client::defragment(connect(globals), before.endpoint);
        if (!after) {
            finish.status = exit_status_of(after.error().code);
            finish.errors.push_back("cannot defragment " + before.endpoint + ": " + after.error().message);
            continue;
        }
        finish.out += "Finished defragmenting " + before.name + " [" + before.endpoint + "]: RSS from " +
                      size_text(before.rss_bytes) + " to " + size_text(after->rss_bytes) + " (" +
                      memory_breakdown(*after) + ")\n";
    }
    return std::move(finish);
}

}  // namespace

void add_defrag_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"defrag", "Returns the free memory of members to the system, while they keep serving",
                 "Waits up to a minute for each member. Run compaction first to free the history too.\n"
                 "Example: kvctl defrag --cluster"},
                add_cluster_flag, defragment_nodes);
}

}  // namespace kvbus::kvctl
