// endpoint status, endpoint health, endpoint hashkv: asks each endpoint for itself, all at the same time.
#include "kvctl/endpoint_commands.h"

#include <map>
#include <memory>
#include <utility>

#include "base/clock.h"
#include "base/text.h"
#include "client/extensions.h"
#include "kvctl/add_command.h"
#include "kvctl/each_endpoint.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/output.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

void check_clusters(const std::vector<std::pair<std::string, ClusterId>>& endpoints, Finish& finish) {
    std::string difference = difference_of_clusters(endpoints);
    if (difference.empty()) return;
    if (finish.status == exit_ok) finish.status = exit_unhealthy;
    finish.errors.push_back(std::move(difference));
}

Finish status(const Globals& globals, const bool& whole_cluster) {
    const Result<Targets> asked = targets(globals, whole_cluster);
    if (!asked.ok()) return fail(asked.error());
    Statuses statuses = ask_for_status(globals, *asked);
    if (!statuses.nodes.empty()) statuses.finish.out = make_printer(globals.print)->status(statuses.nodes);
    std::vector<std::pair<std::string, ClusterId>> clusters;
    for (const wire::NodeStatus& node : statuses.nodes)
        clusters.emplace_back(node.endpoint, node.header.cluster);
    check_clusters(clusters, statuses.finish);
    return std::move(statuses.finish);
}

std::string described(const std::vector<Alarm>& alarms) {
    return joined_by(alarms, "; ",
                     [](const Alarm& alarm) { return "alarm " + alarm.type + ": " + alarm.message; });
}

std::string error_in(const auto& read) {
    return read.ok() || read.error().code == Code::lease_not_found ? "" : read.error().message;
}

// Makes a linearizable read that needs no permission for keys.
std::string error_of_read(const Globals& globals, Client& client) {
    if (globals.keys.empty() && !globals.etcd_port)
        return error_in(client.get("health", {.count_only = true}));
    const Result<LeaseStatus> as_user = client.lease_status(LeaseId{1});
    if (as_user || as_user.error().code != Code::permission_denied || !globals.etcd_port)
        return error_in(as_user);
    return error_in(client::auth(client, {.etcd_method = "Auth/AuthStatus"}));
}

// Healthy is a node without alarms, for which it would refuse work, through which a linearizable read
// succeeds: it has a leader, and that a quorum. Asking for the status first finds a node that is not there at
// once, where the read would wait for it.
Health check_health(const Globals& globals, const std::string& endpoint) {
    const std::unique_ptr<Client> owned = make_client(globals, client_options(globals, {endpoint}));
    Client& client = *owned;
    const auto status = await_status(globals, client, endpoint);
    if (!status.ok()) return {endpoint, {}, status.error().message};
    const ClusterId cluster = status->header.cluster;
    if (const auto alarms = wire::without_warnings(status->alarms); !alarms.empty())
        return {endpoint, {}, described(alarms), cluster};
    if (status->role == "witness")
        return {endpoint,
                {},
                !status->header.leader          ? "no leader"
                : status->is_blank_witness != 0 ? "this witness cannot vote yet; see its log"
                                                : "",
                cluster};
    if (status->is_open_to_network)
        write_warning(status->name +
                      " has a port that is open to the network without keys; see 'kvctl keys --help'");
    const Instant start = monotonic_now();
    const std::string error = error_of_read(globals, client);
    return {endpoint, monotonic_now() - start, error, cluster};
}

Finish health(const Globals& globals, const bool& whole_cluster) {
    const Result<Targets> asked = targets(globals, whole_cluster);
    if (!asked.ok()) return fail(asked.error());
    auto endpoints = ask_each<Health>(
        asked->endpoints, [&](const std::string& endpoint) { return check_health(globals, endpoint); });
    for (const std::string& name : asked->unknown) {
        endpoints.push_back({name, {}, std::string(place_unknown)});
    }
    Finish finish{exit_ok, make_printer(globals.print)->health(endpoints), {}};
    std::string unhealthy;
    for (const Health& endpoint : endpoints) {
        if (!endpoint.healthy()) unhealthy += (unhealthy.empty() ? "" : ", ") + endpoint.endpoint;
    }
    if (!unhealthy.empty()) {
        finish.status = exit_unhealthy;
        finish.errors.push_back("unhealthy: " + unhealthy);
    }
    std::vector<std::pair<std::string, ClusterId>> clusters;
    for (const Health& endpoint : endpoints)
        clusters.emplace_back(endpoint.endpoint, endpoint.cluster);
    check_clusters(clusters, finish);
    return finish;
}

}  // namespace

void add_cluster_flag(CLI::App& app, bool& whole_cluster) {
    add_switch(app, "--cluster", whole_cluster, "All members of the cluster, not only --endpoints");
}

std::string difference_of_clusters(const std::vector<std::pair<std::string, ClusterId>>& endpoints) {
    std::map<ClusterId, std::string> members;
    for (const auto& [endpoint, cluster] : endpoints) {
        if (!cluster) continue;
        std::string& names = members[cluster];
        names += (names.empty() ? "" : ", ") + endpoint;
    }
    if (members.size() < 2) return "";
    std::string text = "these are different clusters, with different data:";
    for (const auto& [cluster, names] : members)
        text += " " + names + " of " + hex_number(cluster.value) + ";";
    return text +
           " a member that is started without the initial-cluster of the others begins one of its own: stop "
           "it, "
           "move its data directory away, and start it with theirs";
}

void add_endpoint_commands(CLI::App& app, Command& chosen) {
    CLI::App& group = add_group(app, "endpoint", "Shows the status and health of endpoints",
                                "Example: kvctl endpoint health --cluster");
    add_command(group, chosen,
                {"status", "Shows each member's role, log position, sizes and state hash",
                 "Example: kvctl endpoint status --cluster -w table"},
                add_cluster_flag, status);
    add_command(group, chosen,
                {"health", "Reads through each member; exit status 5 when one cannot serve, or has an alarm",
                 "Example: kvctl endpoint health --endpoints tcp://127.0.0.1:4370,tcp://127.0.0.1:4380"},
                add_cluster_flag, health);
    add_command(
        group, chosen,
        {"hashkv", "Shows each member's state hash; exit status 5 when members at the same log index differ",
         "Example: kvctl endpoint hashkv --cluster -w table"},
        add_cluster_flag, hashkv);
}

}  // namespace kvbus::kvctl
