#include "sim/liveness.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "raft/membership.h"
#include "raft/trace.h"
#include "scenario/violation.h"
#include "sim/lost_member.h"
#include "sim/members.h"
#include "sim/witness_faults.h"

namespace kvbus::sim {
namespace {

using scenario::Violation;
using std::chrono::microseconds;
using namespace std::chrono_literals;

Duration ten_elections(const Plan& plan) {
    return 10 * microseconds{2 * plan.election_us};
}

// An election, and what must be done before a write can be.
Duration patience_of(const Plan& plan) {
    const Duration usual = ten_elections(plan) + 3s;
    // Where few sessions are to be had, an old one must go first.
    return plan.sessions_max < Plan{}.sessions_max ? usual + microseconds{plan.session_idle_us} : usual;
}

// All nodes, in lines for a person.
std::string describe(const Cluster& cluster) {
    std::string text = "; committed: " + std::to_string(cluster.checker().committed_count());
    for (const auto& replica : cluster.replicas()) {
        text += "\n    " + std::to_string(replica->id().value) + ": ";
        text += replica->is_damaged() ? "damaged"
                : replica->is_up()    ? raft::describe(replica->id(), replica->node()->core().status())
                                      : "down";
    }
    return text;
}

// Whoever is far behind catches up at the pace of the plan's windows, or chunk by chunk, maybe from the first
// on again when a holder has gone; what must not be is that nothing goes on. What is not committed is
// nothing.
std::uint64_t progress(const Cluster& cluster) {
    const std::uint64_t committed = cluster.checker().committed_count();
    std::uint64_t sum = committed;
    for (const auto& replica : cluster.replicas()) {
        sum += std::min(replica->disk().image().durable().last().value, committed);
        sum += replica->disk().snapshots().chunks_stored();
    }
    // A new leader finds out anew what each of them has, from there on entry by entry.
    if (const NodeId node = cluster.leader()) {
        for (const auto& follower : cluster.replicas()[node.value - 1]->node()->core().status().followers)
            sum += follower.match.value;
    }
    return sum;
}

enum class Patience : std::uint8_t { fixed, renewed_by_progress };

template <class Condition>
void wait_for(Cluster& cluster, std::string_view what, Duration patience, Condition condition,
              Patience kind = Patience::renewed_by_progress) {
    Agenda& agenda = cluster.agenda();
    const Instant last_end = agenda.now() + 10min;
    Instant end = agenda.now() + patience;
    std::uint64_t reached = progress(cluster);
    std::uint64_t elections = cluster.checker().elections();
    const std::uint64_t elections_max = elections + 10;
    while (!condition()) {
        const std::uint64_t now = progress(cluster);
        if (kind == Patience::renewed_by_progress && now > reached)
            end = std::min(last_end, agenda.now() + patience);
        // After an election it begins lower, which is no progress.
        const bool same_leader = cluster.checker().elections() == elections;
        reached = same_leader ? std::max(reached, now) : now;
        elections = cluster.checker().elections();
        if (elections > elections_max)
            throw Violation("without faults, one leader follows the other" + describe(cluster));
        if (agenda.run_next(end)) continue;
        if (condition()) return;
        throw Violation("after " + std::to_string(to_milliseconds(patience)) +
                        " ms without faults, still no " + std::string{what} + describe(cluster));
    }
}

// As few nodes run as can be: any more that were away would leave too few somewhere. Where members change at
// random all run: a change that was begun may need anybody.
void leave_a_quorum_alone(Cluster& cluster, bool may_change) {
    Random dice = stream(cluster.plan().seed, Use::liveness);
    std::vector<NodeId> nodes, away;
    for (const auto& replica : cluster.replicas())
        nodes.push_back(replica->id());
    while (!may_change && !nodes.empty()) {
        const auto next = nodes.begin() + static_cast<std::ptrdiff_t>(dice.below(nodes.size()));
        away.push_back(*next);
        nodes.erase(next);
        if (!can_do_without(cluster, away)) away.pop_back();
    }
    for (const auto& replica : cluster.replicas()) {
        if (std::ranges::find(away, replica->id()) != away.end()) {
            cluster.crash(replica->id(), 0ms);
        } else {
            replica->repair();
            replica->start();
        }
    }
}

[[nodiscard]] bool is_led(const Cluster& cluster) {
    const NodeId leader = cluster.leader();
    if (!leader) return false;
    const Term term = cluster.replicas()[leader.value - 1]->node()->core().role().term;
    return std::ranges::all_of(cluster.replicas(), [&](const auto& replica) {
        return !replica->is_up() || !raft::is_voter(cluster.checker().members(), replica->id()) ||
               replica->node()->core().role().term == term;
    });
}

// At each voter that runs, since followers and the leader take different paths.
void wait_for_reads(Cluster& cluster) {
    SimulatedClient& asker = *cluster.clients().back();
    for (const auto& replica : cluster.replicas()) {
        const std::uint64_t before = asker.acknowledged();
        wait_for(cluster, "linearizable read at node " + std::to_string(replica->id().value),
                 patience_of(cluster.plan()), [&] {
                     if (!asker.is_idle()) return false;
                     if (asker.acknowledged() > before || !replica->is_up() ||
                         !raft::may_lead(cluster.checker().members(), replica->id()))
                         return true;
                     asker.call_once(wire::RangeRequest{{.key = "probe"}},
                                     microseconds{2 * cluster.plan().election_us}, replica->id());
                     return false;
                 });
    }
}

void serve_with_a_quorum(Cluster& cluster, bool may_change) {
    leave_a_quorum_alone(cluster, may_change);
    // Heartbeats of a dead leader that are under way still count for those who get them.
    const Duration late = std::max(Duration{}, cluster.network().last_arrival() - cluster.agenda().now());
    wait_for(
        cluster, "leader", late + ten_elections(cluster.plan()), [&] { return is_led(cluster); },
        Patience::fixed);
    wait_for_write(cluster, "write that was acknowledged by a quorum", "probe");
    if (cluster.plan().distance_us > 0) wait_for_reads(cluster);
    for (const auto& replica : cluster.replicas()) {
        replica->repair();
        replica->start();
    }
}

// The leader among them, and no more than the cluster can do without.
std::vector<NodeId> fill_disks(Cluster& cluster) {
    constexpr std::array<std::uint64_t, 3> free_mebibytes{0, 12, 40};
    Random dice = stream(cluster.plan().seed, Use::liveness, 1);
    std::vector<NodeId> nodes, full;
    for (const auto& replica : cluster.replicas())
        nodes.push_back(replica->id());
    for (NodeId next = cluster.leader(); !nodes.empty(); next = nodes[dice.below(nodes.size())]) {
        full.push_back(next);
        std::erase(nodes, next);
        if (!can_do_without(cluster, full)) full.pop_back();
        if (nodes.empty()) break;
    }
    for (const NodeId node : full)
        cluster.replica(node).disk().full_until(cluster.agenda().now() + 1h,
                                                free_mebibytes[dice.below(free_mebibytes.size())] << 20);
    return full;
}

// Most have room, so writes go on; and once somebody leads who has some, that is that.
void serve_with_full_disks(Cluster& cluster) {
    wait_for(cluster, "leader of all", patience_of(cluster.plan()), [&] { return is_led(cluster); });
    const std::vector<NodeId> full = fill_disks(cluster);
    wait_for_write(cluster, "write that was acknowledged while most disks have room", "room");
    const std::uint64_t elections = cluster.checker().elections();
    cluster.run_until(cluster.agenda().now() + ten_elections(cluster.plan()));
    if (cluster.checker().elections() > elections + 2)
        throw Violation("leaders change again and again while some disks are full" + describe(cluster));
    for (const NodeId node : full)
        cluster.replica(node).repair();
}

[[nodiscard]] bool fills_disks(const Plan& plan) {
    return std::ranges::find(plan.faults, FaultKind::fill_up, &Fault::kind) != plan.faults.end();
}

}  // namespace

// A leader may still refuse it when the disks of others have room again: it hears of that with their next
// answers.
void wait_for_write(Cluster& cluster, std::string_view what, const std::string& key) {
    SimulatedClient& asker = *cluster.clients().back();
    const std::uint64_t before = asker.acknowledged();
    wait_for(cluster, what, patience_of(cluster.plan()), [&] {
        if (asker.is_idle() && asker.acknowledged() == before) asker.write_once(key, 1h);
        return asker.acknowledged() > before;
    });
}

void prove_liveness(Cluster& cluster) {
    cluster.mend();
    bring_back_needed_members(cluster);
    cluster.clients().back()->connections().open();
    serve_with_a_quorum(cluster, changes_members(cluster.plan()));
    if (fills_disks(cluster.plan()) && !changes_members(cluster.plan())) serve_with_full_disks(cluster);
    wait_for(cluster, "end of all calls", microseconds{cluster.plan().call_timeout_us} + 5s, [&] {
        return std::ranges::all_of(cluster.clients(), [](const auto& client) { return client->is_idle(); });
    });
}

void prove_quorum_after_changes(Cluster& cluster) {
    cluster.run_until(cluster.agenda().now() + 2 * Cluster::ask_timeout);
    serve_with_a_quorum(cluster, false);
}

void prove_expiry(Cluster& cluster) {
    const Plan& plan = cluster.plan();
    const auto slowest = microseconds{plan.ttl_us_max * 1'000'000 / (1'000'000 - plan.clock_drift_ppm_max)};
    wait_for(
        cluster, "end of all leases and of all keys with a time to live", slowest + patience_of(plan), [&] {
            const oracle::ReferenceMachine& reference = cluster.checker().committed().reference();
            return reference.lease_count() == 0 && reference.next_expiry() == machine::ClusterTime::max();
        });
}

void prove_watches(Cluster& cluster) {
    for (const auto& watcher : cluster.watchers())
        watcher->hurry();
    wait_for(cluster, "watcher that has been told everything", patience_of(cluster.plan()) + 10s, [&] {
        return std::ranges::all_of(cluster.watchers(),
                                   [](const auto& watcher) { return watcher->is_caught_up(); });
    });
    for (const auto& watcher : cluster.watchers())
        watcher->stop();
}

void prove_agreement(Cluster& cluster) {
    const StepChecker& checker = cluster.checker();
    const auto has_log = [&](NodeId node) {
        return raft::is_member(checker.members(), node) && !is_witness(cluster.plan(), node);
    };
    wait_for(cluster, "witness at rest", patience_of(cluster.plan()),
             [&] { return are_witnesses_at_rest(cluster); });
    wait_for(cluster, "agreement of all nodes", patience_of(cluster.plan()), [&] {
        const Index last{checker.committed_count()};
        return std::ranges::all_of(cluster.replicas(), [&](const auto& replica) {
            if (replica->is_damaged() || !has_log(replica->id())) return true;
            return replica->is_up() && checker.applied_by(replica->id()) == last &&
                   replica->node()->core().status().last == last;
        });
    });
    for (const auto& replica : cluster.replicas()) {
        if (replica->is_up() && has_log(replica->id())) checker.compare_all(*replica->node());
    }
}

}  // namespace kvbus::sim
