#include "sim/founding/old_copies.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <string>

#include "node/membership/member_plan.h"
#include "scenario/violation.h"
#include "sim/world.h"

namespace kvbus::sim {
namespace {

constexpr Duration for_good = std::chrono::hours{1};

// Whether the node has applied a write that the other run's log cannot get any more.
bool has_own_history(Cluster& own, const Cluster& other, NodeId node) {
    if (!own.replica(node).is_up()) return false;
    const auto &entries = own.checker().committed().entries(),
               &others = other.checker().committed().entries();
    const auto [first, other_first] = std::ranges::mismatch(
        entries, others,
        [](const raft::Entry& a, const raft::Entry& b) { return a.id == b.id && a.data == b.data; });
    const auto applied = entries.begin() + static_cast<std::ptrdiff_t>(own.checker().applied_by(node).value);
    return other_first != others.end() && std::find_if(first, entries.end(), [](const raft::Entry& entry) {
                                              return entry.type == raft::EntryType::commands;
                                          }) < applied;
}

bool has_split_alarm(const Replica& replica) {
    return std::ranges::count(replica.node()->alarms(replica.clock()), "SPLIT", &Alarm::type) > 0;
}

// The late news that the address's earlier process has died ends the alarm, until the next frame.
void expect_alarm(Cluster& cluster, Replica& receiver, const std::string& frame,
                  const std::function<bool()>& goes_on, bool is_repeated = false) {
    const std::chrono::microseconds turn{cluster.plan().turn_us_max + 1};
    cluster.agenda().after(turn, [=, &cluster, &receiver, life = receiver.lives()] {
        const bool has_run =
            goes_on() && receiver.is_up() && receiver.lives() == life && !receiver.is_paused();
        if (!has_run || has_split_alarm(receiver)) return;
        if (is_repeated)
            throw scenario::Violation(std::to_string(receiver.id().value) +
                                      " has met another history, and raises no alarm");
        receiver.peer_frame(frame);
        expect_alarm(cluster, receiver, frame, goes_on, true);
    });
}

}  // namespace

OldCopies::OldCopies(Cluster& first) : first_(first) {}
OldCopies::~OldCopies() = default;

void OldCopies::begin(Random& dice, Duration lasts) {
    const Plan& plan = first_.plan();
    // Older releases compare nothing, and the second run does not repeat acts.
    if (std::exchange(has_begun_, true) || lasts == Duration{} || first_.is_tapped() || plan.foundings == 0 ||
        plan.upgrade_us != 0 || plan.nodes < 3 || changes_members(plan) || !plan.acts.empty())
        return;
    lagging_ = NodeId{dice.between(1, plan.nodes)};
    while (copied_.size() + 1 < first_.majority())
        if (const NodeId node{dice.between(1, plan.nodes)}; node != lagging_) copied_.insert(node);
    fork(dice);
    first_.crash(lagging_, lasts);
    connect(first_, second_->cluster());
    connect(second_->cluster(), first_);
    const Instant now = first_.agenda().now();
    step(now + lasts * static_cast<int>(dice.between(1, 9)) / 10, now + lasts);
}

void OldCopies::fork(Random& dice) {
    const Instant now = first_.agenda().now();
    Plan plan = first_.plan();
    std::erase_if(plan.faults, [&](const Fault& fault) { return Instant{} + fault.at > now; });
    for (Fault& fault : plan.faults)
        if (fault.kind == FaultKind::old_copies) fault.lasts = {};
    second_ = std::make_unique<World>(plan);
    second_->start();
    Cluster& second = second_->cluster();
    second.run_until(now);
    second.reseed(dice.next());
    for (const auto& replica : second.replicas()) {
        if (replica->id() == lagging_) continue;
        if (!copied_.contains(replica->id())) replica->damage();  // It does not start again.
        second.crash(replica->id(), copied_.contains(replica->id()) ? Duration{} : for_good);
    }
}

// Each address has one process.
void OldCopies::meet(Instant until) {
    have_met_ = true;
    for (const NodeId node : copied_)
        first_.crash(node, until - first_.agenda().now());
}

void OldCopies::connect(Cluster& senders, Cluster& receivers) {
    senders.tap_frames([this, &senders, &receivers](NodeId from, NodeId to, const std::string& frame) {
        if (!have_met_ || senders.replica(to).is_up() || receivers.replica(from).is_up() ||
            !has_own_history(senders, receivers, from) || !has_own_history(receivers, senders, to))
            return;
        Replica& receiver = receivers.replica(to);
        receiver.peer_frame(frame);
        // A removed member is refused without an alarm.
        if (node::was_removed(receiver.node()->core().applied_membership(), from)) return;
        // Either the node with the longer log has the proof, or both have.
        if (receiver.is_paused() ||
            receiver.node()->core().commit() < senders.replica(from).node()->core().commit())
            return;
        // A frame from the sender's process in the receiver's own history ends the alarm.
        expect_alarm(receivers, receiver, frame, [this, &receivers, from] {
            return second_ != nullptr && !receivers.replica(from).is_up();
        });
    });
}

void OldCopies::step(Instant meeting, Instant until) {
    constexpr Duration slice = std::chrono::milliseconds{5};
    const Instant now = first_.agenda().now();
    if (first_.is_mended() || now >= until) return end();
    if (now >= meeting && !have_met_) meet(until);
    second_->cluster().run_until(now + slice);
    first_.agenda().after(slice, [this, meeting, until] { step(meeting, until); });
}

void OldCopies::end() {
    first_.tap_frames({});
    second_.reset();
    copied_.insert(lagging_);
    for (const auto& replica : first_.replicas())
        for (const NodeId node : copied_)
            replica->peer_lost(node);
}

}  // namespace kvbus::sim
