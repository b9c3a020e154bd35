#include "kvctl/each_endpoint.h"

#include <algorithm>
#include <thread>

#include "base/clock.h"
#include "kvctl/exit_status.h"
#include "kvctl/output.h"

namespace kvbus::kvctl {
namespace {

bool lacks_an_endpoint(const MemberList& list) {
    return std::ranges::any_of(list.members, [](const Member& member) { return member.client_url.empty(); });
}

}  // namespace

// Most messages name the endpoint already; a node's own do not.
std::string about(const std::string& endpoint, const std::string& message) {
    return message.find(endpoint) == std::string::npos ? endpoint + ": " + message : message;
}

// A node may serve before the others have told it their endpoints. It asks them twice a second.
Result<MemberList> members_as_advertised(const Globals& globals) {
    const Duration patience = globals.dial_chosen ? globals.dial_timeout : std::chrono::seconds{1};
    Client& client = connect(globals);
    Result<MemberList> members = client.members();
    const Instant until = monotonic_now() + std::min(patience, globals.timeout);
    while (members.ok() && lacks_an_endpoint(*members) && monotonic_now() < until) {
        std::this_thread::sleep_for(std::chrono::milliseconds{20});
        members = client.members();
    }
    return members;
}

Result<MemberList> members_with_endpoints(const Globals& globals) {
    Result<MemberList> list = members_as_advertised(globals);
    if (!list || !globals.etcd_port) return list;
    std::vector<std::string> urls;
    for (const Member& member : list->members)
        urls.push_back(member.client_url);
    Client& client = connect(globals);
    const auto answers =
        ask_each<Result<EndpointStatus>>(urls, [&](const std::string& url) { return client.status(url); });
    for (std::size_t index = 0; index < urls.size(); ++index) {
        Member& member = list->members[index];
        const Result<EndpointStatus>& answer = answers[index];
        if (!answer || (answer->header.cluster == list->header.cluster && answer->header.node == member.id))
            continue;
        write_warning("another server than " + member.name + " answers at " +
                      std::exchange(member.client_url, "") + "; correct its advertise-client-urls");
    }
    return list;
}

Result<Targets> targets(const Globals& globals, bool whole_cluster) {
    if (!whole_cluster) return Targets{globals.endpoints, {}};
    const auto list = members_with_endpoints(globals);
    if (!list.ok()) return list.error();
    Targets result;
    for (const Member& member : list->members) {
        (member.client_url.empty() ? result.unknown : result.endpoints)
            .push_back(member.client_url.empty() ? member.name : member.client_url);
    }
    return result;
}

Statuses ask_for_status(const Globals& globals, const Targets& targets) {
    Client& client = connect(globals);
    auto answers = ask_each<Result<wire::NodeStatus>>(targets.endpoints, [&](const std::string& endpoint) {
        return await_status(globals, client, endpoint);
    });
    Statuses statuses;
    for (std::size_t i = 0; i < answers.size(); ++i) {
        if (answers[i].ok()) {
            statuses.nodes.push_back(std::move(*answers[i]));
        } else {
            statuses.finish.status = exit_status_of(answers[i].error().code);
            statuses.finish.errors.push_back(about(targets.endpoints[i], answers[i].error().message));
        }
    }
    for (const std::string& name : targets.unknown) {
        statuses.finish.status = exit_connection;
        statuses.finish.errors.push_back("status of member " + name + ": " + std::string(place_unknown));
    }
    return statuses;
}

}  // namespace kvbus::kvctl
