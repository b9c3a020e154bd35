#include "admin/summary.h"

#include <algorithm>
#include <utility>

namespace kvbus::admin {
namespace {

std::string role_in_words(const EndpointStatus& status) {
    if (!status.header.leader) return "waits for a majority to elect a leader";
    const std::string term = " in term " + std::to_string(status.header.term);
    if (status.header.leader == status.header.node) return "leader" + term;
    const auto leader = std::ranges::find(status.peers, status.header.leader, &PeerStatus::id);
    return (status.role == "witness" ? "witness"
            : status.is_learner      ? "learner"
                                     : "follower") +
           (leader == status.peers.end() ? "" : " of " + leader->name) + term;
}

}  // namespace

std::string_view reason_of(node::Health health) {
    switch (health) {
        case node::Health::good:
            break;
        case node::Health::starting:
            return "the member starts: it reads its data, or joins";
        case node::Health::no_leader:
            return "no leader";
        case node::Health::behind:
            return "not caught up";
        case node::Health::corrupt:
            return "CORRUPT: the member's state differs from the cluster's, and it serves nothing; see kvctl "
                   "alarm list";
        case node::Health::split:
            return "SPLIT: another cluster takes this member for one of its own; see kvctl alarm list";
        case node::Health::no_space:
            return "NOSPACE: the member refuses writes, its disk is nearly full; see kvctl alarm list";
        case node::Health::memory:
            return "MEMORY: the member refuses writes, its state is at --memory-limit or its process at "
                   "--memory-budget; see kvctl alarm list";
        case node::Health::most_full:
            return "NOSPACE: the member refuses writes, the disks of most members are nearly full; see kvctl "
                   "alarm list";
        case node::Health::stopping:
            return "the member stops";
    }
    return {};
}

std::string summary_of(node::Health health, const EndpointStatus& status) {
    std::string text = role_in_words(status);
    if (health == node::Health::behind) {
        text += "; waits until it has caught up";
    } else if (health != node::Health::good && health != node::Health::no_leader) {
        text.append("; ").append(reason_of(health));
    }
    const char* separator = "; hears nothing from ";
    for (const PeerStatus& peer : status.peers)
        if (peer.is_silent()) text += std::exchange(separator, ", ") + peer.name;
    return text;
}

}  // namespace kvbus::admin
