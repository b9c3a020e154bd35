// Asking several nodes about themselves, all at the same time.
#pragma once

#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <kvbus/client.h>

#include "kvctl/command.h"
#include "wire/node_status.h"

namespace kvbus::kvctl {

constexpr std::string_view place_unknown = "it has not told the cluster its endpoint; does it run?";

// Returns the message with the endpoint's name in it.
[[nodiscard]] std::string about(const std::string& endpoint, const std::string& message);

// The member list, after a short wait for endpoints that the answering node does not know yet.
[[nodiscard]] Result<MemberList> members_as_advertised(const Globals& globals);
// The same, without the client URLs at which another server answers, as happens with etcd's default,
// localhost.
[[nodiscard]] Result<MemberList> members_with_endpoints(const Globals& globals);

struct Targets {
    std::vector<std::string> endpoints;
    std::vector<std::string> unknown;  // members whose endpoint nobody could tell
};
// The endpoints given, or those of all members of their cluster.
[[nodiscard]] Result<Targets> targets(const Globals& globals, bool whole_cluster);

// Calls ask(endpoint) for all of them at once; the answers come in their order.
template <class T, class Ask>
std::vector<T> ask_each(const std::vector<std::string>& endpoints, Ask&& ask) {
    std::vector<std::optional<T>> answers(endpoints.size());
    {
        std::vector<std::jthread> threads;
        for (std::size_t i = 0; i < endpoints.size(); ++i) {
            threads.emplace_back([&, i] { answers[i].emplace(ask(endpoints[i])); });
        }
    }
    std::vector<T> all;
    for (auto& answer : answers)
        all.push_back(std::move(*answer));
    return all;
}

struct Statuses {
    std::vector<wire::NodeStatus> nodes;  // that answered
    Finish finish;                        // with an error for each that did not
};
[[nodiscard]] Statuses ask_for_status(const Globals& globals, const Targets& targets);

}  // namespace kvbus::kvctl
