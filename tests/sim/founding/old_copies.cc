#include "sim/founding/old_copies.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include "raft/membership.h"
#include "scenario/violation.h"
#include "sim/world.h"
#include "wire/peer_frames.h"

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

// Returns the last committed entry that a frame names, unless that is a no-op. Two histories may have the
// same no-op behind different writes.
std::optional<raft::Entry> entry_named_in(const std::string& frame, const Cluster& senders) {
    const Index commit = wire::decode_peer_frame(frame)->header.log->commit;
    const auto& entries = senders.checker().committed().entries();
    if (commit.value > entries.size() || entries[commit.value - 1].type == raft::EntryType::no_op)
        return std::nullopt;
    return entries[commit.value - 1];
}

// The rule: a node that has applied another entry at that index raises SPLIT in the turn that reads a frame
// of a member. A node that was removed must not be able to halt the cluster.
void receive(Cluster& cluster, NodeId from, NodeId to, const std::string& frame,
             const std::optional<raft::Entry>& named) {
    Replica& receiver = cluster.replica(to);
    const bool must_know = named && receiver.is_up() && named->id.index <= cluster.checker().applied_by(to) &&
                           *named != cluster.checker().committed().entries()[named->id.index.value - 1] &&
                           raft::is_member(receiver.node()->core().applied_membership(), from);
    receiver.peer_frame(frame);
    if (must_know && receiver.take_turn() && !receiver.has_split_alarm())
        throw scenario::Violation(std::to_string(to.value) + " has met another history, and raises no alarm");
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
        // The receiver answers in its turn, and the sender is in the middle of its own.
        receivers.agenda().after({}, [&receivers, from, to, frame, named = entry_named_in(frame, senders),
                                      life = receivers.replica(to).lives()] {
            if (receivers.replica(to).lives() == life) receive(receivers, from, to, frame, named);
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
