#include "sim/witness_faults.h"

#include <algorithm>
#include <array>

#include "raft/membership.h"
#include "sim/lost_member.h"

namespace kvbus::sim {

void wipe_witness(Cluster& cluster, Random& dice, Duration down) {
    const std::vector<NodeId>& witnesses = cluster.checker().members().witnesses;
    if (witnesses.empty() || changes_members(cluster.plan())) return;
    const NodeId witness = witnesses[dice.below(witnesses.size())];
    if (!cluster.replica(witness).is_up() || !can_do_without(cluster, std::array{witness})) return;
    cluster.crash(witness, down);
    cluster.replica(witness).wipe_disk();
}

bool can_vote(const Cluster& cluster, NodeId witness, const std::function<bool(NodeId)>& is_gone) {
    const raft::Membership& members = cluster.checker().members();
    const auto can_lead = [&](NodeId node) { return raft::may_lead(members, node) && !is_gone(node); };
    const auto stored_by = [&](NodeId node) -> const auto& {
        return cluster.replicas()[node.value - 1]->disk().image().durable();
    };
    const auto is_satisfied = [&](const raft::WitnessRecord& record) {
        const auto has_floor = [&](NodeId node) {
            const scenario::MemoryDisk::Stored& stored = stored_by(node);
            return can_lead(node) && std::pair(stored.id_at(stored.last()).term, stored.last()) >=
                                         std::pair(record.floor.term, record.floor.index);
        };
        return std::ranges::any_of(record.holders.empty() ? members.voters : record.holders, has_floor);
    };
    return stored_by(witness).hard_state.record &&
           std::ranges::all_of(cluster.checker().witnesses().possible_records(witness), is_satisfied);
}

void bring_back_needed_members(Cluster& cluster) {
    if (cluster.plan().witness == 0 || can_do_without(cluster, {})) return;
    for (const auto& replica : cluster.replicas())
        replica->undo_damage();
}

bool are_witnesses_at_rest(const Cluster& cluster) {
    const raft::Membership& members = cluster.checker().members();
    if (std::ranges::any_of(cluster.replicas(), &Replica::is_damaged)) return true;
    return std::ranges::all_of(members.witnesses, [&](NodeId witness) {
        const auto& record =
            cluster.replicas()[witness.value - 1]->disk().image().durable().hard_state.record;
        const bool is_indispensable = members.voters.size() == 2;
        return record && record->serial != 0 && (record->holders.empty() || is_indispensable);
    });
}

}  // namespace kvbus::sim
