#include "sim/promises/promises.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "raft/membership.h"
#include "scenario/violation.h"
#include "sim/liveness.h"

namespace kvbus::sim {
namespace {

using scenario::Violation;
using std::chrono::microseconds;

constexpr std::uint64_t slow_link_bytes_per_second = 2'500'000;
constexpr std::string_view audit_key = "!audit";

enum AuditStream : std::uint8_t { for_loss = 2, for_stops, for_flood };  // liveness.cc uses 0 and 1.

Duration elections(const Plan& plan, int count) {
    return count * microseconds{plan.election_us};
}

std::vector<NodeId> voters_with_data(const Cluster& cluster) {
    std::vector<NodeId> voters = cluster.checker().members().voters;
    std::erase_if(voters, [&](NodeId voter) { return raft::is_witness(cluster.checker().members(), voter); });
    return voters;
}

bool has_voting_witness(const Cluster& cluster) {
    return voters_with_data(cluster).size() < cluster.checker().members().voters.size();
}

// A disk that is lost for good has used up the cluster's margin.
bool has_margin(const Cluster& cluster) {
    const raft::Membership& members = cluster.checker().members();
    return members.voters.size() >= 3 && members.outgoing.empty() &&
           std::ranges::none_of(cluster.replicas(), &Replica::is_damaged);
}

// In other plans, the jitter of the network or a plain sync is as long as a failure.
bool has_ample_timing(const Plan& plan) {
    return plan.heartbeat_us >= 20'000 && plan.election_us >= 6 * plan.heartbeat_us &&
           plan.scarce_memory == 0 && plan.distance_us == 0;
}

// Snapshots of the large values would take millions of tiny chunks.
bool takes_large_values(const Plan& plan) {
    return plan.snapshot_log_bytes == 0 || plan.snapshot_chunk_bytes >= 4096;
}

void shuffle(std::vector<NodeId>& nodes, Random& dice) {
    for (std::size_t i = nodes.size(); i > 1; --i)
        std::swap(nodes[i - 1], nodes[dice.below(i)]);
}

void start_all(Cluster& cluster) {
    for (const auto& replica : cluster.replicas())
        replica->start();
    prove_agreement(cluster);
}

// Returns the size of the values to write.
std::uint64_t slow_down(Cluster& cluster, Random& dice) {
    const Plan& plan = cluster.plan();
    const bool slows_links = takes_large_values(plan) && dice.chance(0.5);
    const NodeId leader = cluster.leader();
    // Half of the members stay fast, so that they could commit with the witness's help.
    std::vector<NodeId> slow = voters_with_data(cluster);
    const std::size_t half = slow.size() / 2;
    std::erase(slow, leader);
    slow.resize(slow.size() + 1 - half);
    for (const NodeId member : slow) {
        if (slows_links) {
            cluster.network().limit(leader, member, slow_link_bytes_per_second);
            cluster.network().limit(member, leader, slow_link_bytes_per_second);
        } else {
            cluster.replica(member).disk().set_sync_time(microseconds{plan.election_us * 6 / 10});
        }
    }
    // The followers hear nothing while a value is on the link, and must not begin an early election.
    const std::uint64_t on_link_us = plan.election_us * 7 / 10 - 2 * plan.heartbeat_us;
    return slows_links ? on_link_us * slow_link_bytes_per_second / 1'000'000 : 16;
}

void check_on_majority_of_members(Cluster& cluster) {
    const Index committed{cluster.checker().committed_count()};
    const auto copies = std::ranges::count_if(voters_with_data(cluster), [&](NodeId member) {
        return cluster.replica(member).disk().image().durable().last() >= committed;
    });
    if (2 * static_cast<std::size_t>(copies) <= cluster.checker().members().voters.size())
        throw Violation("without a failure, entry " + std::to_string(committed.value) +
                        " is committed on only " + std::to_string(copies) + " disks");
}

void write_under_strain(Cluster& cluster, Random& dice) {
    constexpr int writes = 3;
    // A member that has just started again may still be on its way back into the quorum.
    cluster.run_until(cluster.agenda().now() + elections(cluster.plan(), 4));
    if (!cluster.leader()) return;
    const std::string value(slow_down(cluster, dice), 'v');
    const std::vector<NodeId> members = voters_with_data(cluster);
    for (int write = 0; write < writes && cluster.leader(); ++write) {
        cluster.ask(members[dice.below(members.size())],
                    machine::without_session(machine::Put{audit_key, value}));
        const Instant until = cluster.agenda().now() + elections(cluster.plan(), 1);
        while (cluster.agenda().run_next(until))
            check_on_majority_of_members(cluster);
    }
    cluster.network().heal();
    for (const auto& replica : cluster.replicas())
        replica->disk().set_sync_time(microseconds{cluster.plan().sync_us_min});
}

// An idle leader appends entries for time. One may cross the news of a follower's stop, and counts as a
// write.
bool misses_entry_until_noticed(Cluster& cluster, NodeId stopped, NodeId leader) {
    const auto core = [&]() -> const raft::Core& { return cluster.replica(leader).node()->core(); };
    const auto is_noticed = [&] {
        const raft::Status status = core().status();
        const auto follower = std::ranges::find(status.followers, stopped, &raft::FollowerStatus::id);
        return follower == status.followers.end() || follower->health == raft::Health::failed;
    };
    while (!is_noticed())
        cluster.run_until(cluster.agenda().now() + microseconds{cluster.plan().heartbeat_us / 4});
    return cluster.replica(stopped).disk().image().durable().last() < core().last();
}

}  // namespace

void audit_second_copy_and_loss(Cluster& cluster) {
    if (!has_margin(cluster)) return;
    Random dice = stream(cluster.plan().seed, Use::liveness, for_loss);
    if (has_voting_witness(cluster) && has_ample_timing(cluster.plan())) write_under_strain(cluster, dice);
    const std::vector<NodeId> voters = cluster.checker().members().voters;
    const NodeId lost =
        cluster.leader() && dice.chance(0.5) ? cluster.leader() : voters[dice.below(voters.size())];
    cluster.crash(lost, {});
    wait_for_write(cluster, "write after the loss of node " + std::to_string(lost.value), "loss");
    start_all(cluster);
}

void audit_clean_stops(Cluster& cluster) {
    std::vector<NodeId> members = voters_with_data(cluster);
    // With an odd number, the witness adds no margin.
    if (!has_margin(cluster) || !has_voting_witness(cluster) || members.size() % 2 != 0 ||
        !has_ample_timing(cluster.plan()))
        return;
    Random dice = stream(cluster.plan().seed, Use::liveness, for_stops);
    cluster.run_until(cluster.agenda().now() + elections(cluster.plan(), 10));
    shuffle(members, dice);
    std::string order;
    for (const NodeId member : members) {
        order += " " + std::to_string(member.value);
        const NodeId leader = cluster.leader();
        cluster.replica(member).stop();
        while (cluster.replica(member).is_up())
            cluster.run_until(cluster.agenda().now() + microseconds{cluster.plan().heartbeat_us});
        if (leader && leader != member && misses_entry_until_noticed(cluster, member, leader))
            return start_all(cluster);
        cluster.run_until(cluster.agenda().now() + microseconds{dice.below(4 * cluster.plan().election_us)});
    }
    shuffle(members, dice);
    members.resize(members.size() / 2);
    for (const NodeId member : members)
        cluster.replica(member).start();
    wait_for_write(cluster, "write after clean stops in the order" + order, "stops");
    start_all(cluster);
}

void audit_catch_up_in_flood(Cluster& cluster) {
    constexpr std::uint64_t value_bytes = 50'000;
    constexpr Duration write_interval = std::chrono::milliseconds{10};  // That is twice the link's rate.
    constexpr Duration absence = std::chrono::milliseconds{500};
    // The pace needs four times the lag, which has grown for a first round too.
    const Duration catch_up_max = 2 * 4 * (2 * absence + elections(cluster.plan(), 1));
    const NodeId leader = cluster.leader();
    if (cluster.plan().flood == 0 || !has_margin(cluster) || !leader) return;

    std::vector<NodeId> others = voters_with_data(cluster);
    std::erase(others, leader);
    const NodeId late = others[stream(cluster.plan().seed, Use::liveness, for_flood).below(others.size())];
    const std::string value(value_bytes, 'v');
    const auto flood_until = [&](Instant end, const std::function<bool()>& is_done) {
        while (cluster.agenda().now() < end && !is_done()) {
            cluster.ask(leader, machine::without_session(machine::Put{audit_key, value}));
            cluster.run_until(cluster.agenda().now() + write_interval);
        }
    };
    cluster.crash(late, {});
    flood_until(cluster.agenda().now() + absence, [] { return false; });
    cluster.network().limit(leader, late, slow_link_bytes_per_second);
    cluster.replica(late).start();
    const auto has_caught_up = [&] {
        const raft::Status status = cluster.replica(leader).node()->core().status();
        const auto follower = std::ranges::find(status.followers, late, &raft::FollowerStatus::id);
        return follower != status.followers.end() && follower->health == raft::Health::current;
    };
    flood_until(cluster.agenda().now() + write_interval, [] { return false; });
    flood_until(cluster.agenda().now() + catch_up_max, has_caught_up);
    if (!has_caught_up())
        throw Violation("node " + std::to_string(late.value) + " does not catch up in a flood");
    flood_until(cluster.agenda().now() + catch_up_max, [] { return false; });
    const Index committed{cluster.checker().committed_count()};
    flood_until(cluster.agenda().now() + elections(cluster.plan(), 4), [] { return false; });
    if (cluster.replica(late).disk().image().durable().last() < committed)
        throw Violation("node " + std::to_string(late.value) + " falls behind again in a flood");
    cluster.network().heal();
    cluster.run_until(cluster.agenda().now() + microseconds{cluster.plan().request_timeout_us});
    prove_agreement(cluster);
}

}  // namespace kvbus::sim
