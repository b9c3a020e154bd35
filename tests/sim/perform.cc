#include "sim/perform.h"

#include <algorithm>
#include <array>
#include <chrono>

#include "sim/lost_member.h"
#include "sim/members.h"

namespace kvbus::sim {
namespace {

constexpr Duration for_good = std::chrono::hours{24 * 365};

template <class Action>
void for_each_link(Cluster& cluster, const Links& links, Action action) {
    for (const auto& from : cluster.replicas()) {
        for (const auto& to : cluster.replicas())
            if (links.contain(from->id(), to->id())) action(from->id(), to->id());
    }
}

void wipe(Cluster& cluster, NodeId node) {
    if (!cluster.replica(node).has_joined()) return;
    cluster.replica(node).damage();
    cluster.crash(node, for_good);
}

// The leader is asked, or else the first node that runs.
void ask_for_change(Cluster& cluster, const Act& act, MemberChangeKind kind) {
    if (kind == MemberChangeKind::replace && act.node == act.successor) return;
    if (kind == MemberChangeKind::add) cluster.replica(act.node).join();
    const auto running =
        std::ranges::find_if(cluster.replicas(), [](const auto& each) { return each->is_up(); });
    if (running == cluster.replicas().end()) return;
    const Member named = members_of(cluster.plan())[act.node.value - 1];
    cluster.ask(cluster.leader() ? cluster.leader() : (*running)->id(),
                {.kind = kind,
                 .member = act.node,
                 .successor = act.successor,
                 .name = named.name,
                 .peer_url = named.peer_url,
                 .stays_learner = act.verb == Verb::learn});
}

void carry_out(Cluster& cluster, const Act& act) {
    const Instant until = cluster.agenda().now() + for_good;
    const auto replica = [&]() -> Replica& { return cluster.replica(act.node); };
    const auto call = [&](const client::Operation& operation) {
        cluster.clients()[act.client - 1]->call_once(operation, act.timeout, act.node);
    };
    const auto write = [&](machine::Change change) { call(machine::without_session(std::move(change))); };
    switch (act.verb) {
        case Verb::crash:
            return cluster.crash(act.node, for_good);
        case Verb::crash_in_sync:
            return replica().crash_in_next_sync(for_good);
        case Verb::start:
            return replica().start();
        case Verb::pause:
            return replica().pause(until);
        case Verb::resume:
            return replica().resume();
        case Verb::cut:
            return for_each_link(cluster, act.links,
                                 [&](NodeId from, NodeId to) { cluster.network().cut(from, to, until); });
        case Verb::connect:
            return for_each_link(cluster, act.links,
                                 [&](NodeId from, NodeId to) { cluster.network().connect(from, to); });
        case Verb::lose:
        case Verb::repeat:
        case Verb::hold:
            return for_each_link(cluster, act.links, [&](NodeId from, NodeId to) {
                cluster.traps().set(act.verb, from, to, act.message_kind);
            });
        case Verb::release:
            return cluster.release(act.links);
        case Verb::drop:
            return cluster.traps().drop(act.message);
        case Verb::slow_disk:
            return replica().disk().slow_until(until);
        case Verb::stall_disk:
            return replica().disk().stall();
        case Verb::fail_sync:
            return replica().disk().fail_next_sync(for_good);
        case Verb::fill_disk:
            return replica().disk().full_until(until);
        case Verb::repair_disk:
            return replica().disk().repair();
        case Verb::wipe:
            return wipe(cluster, act.node);
        case Verb::add:
        case Verb::learn:
            return ask_for_change(cluster, act, MemberChangeKind::add);
        case Verb::remove:
            return ask_for_change(cluster, act, MemberChangeKind::remove);
        case Verb::replace:
            return ask_for_change(cluster, act, MemberChangeKind::replace);
        case Verb::lead:
            return ask_for_change(cluster, act, MemberChangeKind::lead);
        case Verb::put:
            return write(machine::Put{.key = act.key, .value = act.value, .lease = act.lease});
        case Verb::increment:
            return write(machine::Increment{.key = act.key});
        case Verb::erase:
            return write(machine::Delete{.key = act.key});
        case Verb::get:
        case Verb::local_get:
            return call(wire::RangeRequest{.query = {.key = act.key}, .serializable = act.verb != Verb::get});
        case Verb::grant:
            return write(machine::LeaseGrant{act.lease, act.ttl});
        case Verb::keep_alive:
            return write(machine::LeaseKeepAlive{act.lease});
        case Verb::lease_status:
            return call(wire::LeaseStatusRequest{.lease = act.lease});
    }
}

}  // namespace

bool is_refused(Cluster& cluster, const Act& act) {
    const bool any_is_lost =
        std::ranges::any_of(cluster.replicas(), [](const auto& each) { return each->is_damaged(); });
    const bool removes = act.verb == Verb::remove || act.verb == Verb::replace;
    if (act.verb != Verb::wipe && !(removes && any_is_lost)) return false;
    const Replica& victim = cluster.replica(act.node);
    return victim.has_joined() && !victim.is_damaged() && !can_do_without(cluster, std::array{act.node});
}

void perform(Cluster& cluster, const Act& act) {
    cluster.run_until(Instant{} + act.at);
    if (!is_refused(cluster, act)) carry_out(cluster, act);
    if (Onlooker* onlooker = cluster.agenda().onlooker()) onlooker->acted(act);
}

}  // namespace kvbus::sim
