// The nodes of a simulated cluster, as its nodes and its clients know them. One thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <kvbus/types.h>

#include "sim/plan.h"
#include "wire/members.h"

namespace kvbus::sim {

[[nodiscard]] inline std::uint64_t nodes_of(const Plan& plan) {
    return plan.nodes + plan.spares;
}

[[nodiscard]] inline NodeId founding_witness_of(const Plan& plan) {
    return NodeId{plan.witness == 1 && plan.nodes >= 3 ? plan.nodes : 0};
}

[[nodiscard]] inline bool is_witness(const Plan& plan, NodeId node) {
    if (node.value <= plan.nodes) return node == founding_witness_of(plan);
    return plan.witness != 0 && (node.value - plan.nodes) % 2 == plan.witness - 1;
}

[[nodiscard]] inline MemberChangeKind addition_of(const Plan& plan, NodeId node) {
    return is_witness(plan, node) ? MemberChangeKind::add_witness : MemberChangeKind::add;
}

// Founders first, then those who may join.
[[nodiscard]] inline std::vector<Member> members_of(const Plan& plan) {
    std::vector<Member> members;
    for (std::uint64_t node = 1; node <= nodes_of(plan); ++node) {
        const std::string name = "n" + std::to_string(node);
        members.push_back({NodeId{node}, name, "tcp://" + name + ":4371", "tcp://" + name + ":4370"});
    }
    return members;
}

[[nodiscard]] inline raft::Membership founders_of(const Plan& plan) {
    std::vector<Member> founders = members_of(plan);
    founders.resize(plan.nodes);
    return wire::founding_membership(founders, founding_witness_of(plan));
}

}  // namespace kvbus::sim
