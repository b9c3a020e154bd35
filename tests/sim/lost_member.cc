#include "sim/lost_member.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <vector>

#include <kvbus/members.h>

#include "raft/membership.h"
#include "sim/members.h"
#include "sim/witness_faults.h"

namespace kvbus::sim {
namespace {

using namespace std::chrono_literals;

// The last one that a disk knows of.
std::optional<raft::Membership> last_membership(const scenario::MemoryDisk::Stored& stored) {
    for (auto entry = stored.log.rbegin(); entry != stored.log.rend(); ++entry) {
        if (entry->type == raft::EntryType::membership) return raft::decode_membership(entry->data.view());
    }
    if (stored.snapshot) return stored.snapshot->membership;
    return std::nullopt;
}

// Who has nothing may not vote for those who have a log (node/membership/newcomer.h).
bool has_nothing(const std::unique_ptr<Replica>& replica) {
    const scenario::MemoryDisk::Stored& stored = replica->disk().image().durable();
    return stored.log.empty() && !stored.snapshot;
}

// A learner may get a vote before it is noticed that it has gone.
template <class IsGone>
bool has_quorum(const raft::Membership& membership, IsGone is_gone) {
    const auto gone_learners = std::ranges::count_if(membership.learners, is_gone);
    return std::ranges::all_of(std::array{&membership.voters, &membership.outgoing}, [&](const auto* voters) {
        if (voters->empty()) return true;
        const auto gone = std::ranges::count_if(*voters, is_gone);
        const auto all = static_cast<std::ptrdiff_t>(voters->size());
        return all - gone > (all + gone_learners) / 2;
    });
}

// Asks any node each second, as somebody does who wants to sleep.
void replace(Cluster& cluster, NodeId lost, std::optional<NodeId> successor) {
    if (cluster.is_mended() || !raft::is_member(cluster.checker().members(), lost)) return;
    const auto ask = [&](const MemberChange& change) {
        for (const auto& replica : cluster.replicas())
            if (replica->is_up()) cluster.ask(replica->id(), change);
    };
    if (successor) {
        const Member named = members_of(cluster.plan())[successor->value - 1];
        ask({.kind = addition_of(cluster.plan(), *successor),
             .member = *successor,
             .name = named.name,
             .peer_url = named.peer_url});
        ask({.kind = MemberChangeKind::replace, .member = lost, .successor = *successor});
    } else {
        ask({.kind = MemberChangeKind::remove, .member = lost});
    }
    cluster.agenda().after(1s, [&cluster, lost, successor] { replace(cluster, lost, successor); });
}

}  // namespace

bool can_do_without(const Cluster& cluster, std::span<const NodeId> nodes) {
    const auto is_away = [&](NodeId node) {
        return cluster.replicas()[node.value - 1]->is_damaged() ||
               std::ranges::find(nodes, node) != nodes.end();
    };
    const auto lacks_data = [&](NodeId node) {
        return is_away(node) || has_nothing(cluster.replicas()[node.value - 1]);
    };
    const auto is_gone = [&](NodeId node) {
        return is_witness(cluster.plan(), node) ? is_away(node) || !can_vote(cluster, node, lacks_data)
                                                : lacks_data(node);
    };
    return has_quorum(cluster.checker().members(), is_gone) &&
           std::ranges::all_of(cluster.replicas(), [&](const auto& replica) {
               const auto membership = last_membership(replica->disk().image().written());
               return !membership || has_quorum(*membership, is_gone);
           });
}

void lose_member(Cluster& cluster, NodeId member) {
    if (!raft::is_voter(cluster.checker().members(), member)) return;
    if (cluster.replica(member).is_damaged() || !can_do_without(cluster, std::array{member})) return;
    cluster.replica(member).damage();
    cluster.crash(member, 0ms);
    const auto spare =
        std::ranges::find_if(cluster.replicas(), [](const auto& replica) { return !replica->has_joined(); });
    std::optional<NodeId> successor;
    if (spare != cluster.replicas().end()) {
        successor = (*spare)->id();
        (*spare)->join();
    }
    replace(cluster, member, successor);
}

}  // namespace kvbus::sim
