#include "sim/founding/second_founding.h"

#include "wire/founding.h"
#include "wire/peer_frames.h"

namespace kvbus::sim {
namespace {

Plan plan_of_second_founding(const Plan& first, std::uint64_t seed) {
    return {.seed = seed,
            .nodes = first.nodes,
            .spares = first.spares,
            .witness = first.witness,
            .heartbeat_us = first.heartbeat_us,
            .election_us = first.election_us,
            .foundings = 1,
            .clients = 1,
            .calls = 1,
            .think_us = first.election_us / 2,
            // A node without data may join either side, whose leader then heeds its memory limit.
            .scarce_memory = first.scarce_memory,
            .faults = {{.kind = FaultKind::second_founding}}};
}

// A node without a committed founding has no data, and may join either side. An older release compares
// nothing.
bool is_guarded(Replica& replica) {
    if (!replica.is_up() || !replica.is_upgraded()) return false;
    return wire::founding_of(replica.node()->core().applied_membership()).id != 0;
}

// Only no-ops precede a founding, and the other founding may have the same ones. But the receiver's checker
// cannot see the sender's disk, and would take the acknowledgement for false.
bool acknowledges_only_no_ops(const std::string& bytes, Replica& receiver) {
    const auto frame = wire::decode_peer_frame(bytes);
    const auto* message = frame ? std::get_if<raft::Message>(&frame->body) : nullptr;
    const auto* reply = message != nullptr ? std::get_if<raft::AppendReply>(&message->body) : nullptr;
    return reply != nullptr && reply->accepted &&
           reply->match < wire::founding_of(receiver.node()->core().applied_membership()).index;
}

}  // namespace

void SecondFounding::begin(Random& dice, Duration lasts) {
    const Plan& plan = first_.plan();
    if (second_ || plan.foundings == 0) return;
    emptied_.clear();
    while (emptied_.size() < first_.majority())
        emptied_.insert(NodeId{dice.between(1, plan.nodes)});

    second_ = std::make_unique<Cluster>(plan_of_second_founding(plan, dice.next()));
    second_->clients().front()->start();
    for (const NodeId node : emptied_) {
        first_.crash(node, lasts);
        second_->replica(node).start();
    }
    second_->run_until(Instant{} + std::chrono::microseconds{plan.election_us * dice.between(1, 8)});
    connect(first_, *second_);
    connect(*second_, first_);
    step(first_.agenda().now() + lasts);
}

void SecondFounding::connect(Cluster& senders, Cluster& receivers) {
    senders.tap_frames([&senders, &receivers](NodeId from, NodeId to, const std::string& frame) {
        // Each address has one process.
        if (senders.replica(to).is_up() || receivers.replica(from).is_up()) return;
        if (senders.replica(from).is_upgraded() && is_guarded(receivers.replica(to)) &&
            !acknowledges_only_no_ops(frame, receivers.replica(to)))
            receivers.replica(to).peer_frame(frame);
    });
}

void SecondFounding::step(Instant until) {
    constexpr Duration slice = std::chrono::milliseconds{5};
    if (first_.is_mended() || first_.agenda().now() >= until) return end();
    second_->run_until(second_->agenda().now() + slice);
    first_.agenda().after(slice, [this, until] { step(until); });
}

void SecondFounding::end() {
    first_.tap_frames({});
    second_.reset();
    for (const auto& replica : first_.replicas())
        for (const NodeId node : emptied_)
            replica->peer_lost(node);
}

}  // namespace kvbus::sim
