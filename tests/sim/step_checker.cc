#include "sim/step_checker.h"

#include <algorithm>
#include <string>
#include <variant>

#include "base/mutant.h"
#include "raft/membership.h"
#include "raft/state.h"
#include "sim/members.h"
#include "wire/peer_frames.h"

namespace kvbus::sim {

using scenario::Violation;

StepChecker::StepChecker(std::span<const scenario::MemoryDisk> disks, const Plan& plan, const Agenda& agenda)
    : disks_(disks),
      plan_(plan),
      agenda_(agenda),
      checker_(disks, founders_of(plan)),
      committed_(machine_limits(plan)),
      is_founded_twice_(std::ranges::any_of(plan.faults,
                                            [](const Fault& fault) {
                                                return fault.kind == FaultKind::second_founding ||
                                                       fault.kind == FaultKind::old_copies;
                                            })),
      bounded_history_(has_bounded_history(plan)),
      vote_lag_bytes_max_(sim::vote_lag_bytes_max(plan)),
      roles_(disks.size()),
      is_new_(disks.size()),
      has_flipped_bit_(disks.size()) {
    if (plan.precautions == 0) checker_.wait_for_damage();
}

namespace {

// For a snapshot, perhaps in the turn of its last entries. The loaded state is compared in its place.
bool has_dropped_state(const node::Node& node) {
    return node.core().state().election.abstains && node.machine().key_count() == 0;
}

// These frames name no key and no value.
bool is_fit_for_witness(const wire::PeerBody& body) {
    const auto* message = std::get_if<raft::Message>(&body);
    if (message == nullptr)
        return std::holds_alternative<wire::Greeting>(body) || std::holds_alternative<wire::Dismissal>(body);
    return std::holds_alternative<raft::VoteRequest>(message->body) ||
           std::holds_alternative<raft::Heartbeat>(message->body) ||
           std::holds_alternative<raft::WitnessRequest>(message->body);
}

}  // namespace

void StepChecker::booted(NodeId id, const node::Node& node, Index base) {
    roles_[id.value - 1] = {};
    has_flipped_bit_[id.value - 1] = false;
    checker_.restored(id, base);
    if (is_witness(plan_, id)) return;
    compare(id, base, node);
    is_new_[id.value - 1] = node.core().status().snapshot > Index{};
}

void StepChecker::will_publish(NodeId id, const node::Node& node, const wire::SnapshotManifest& manifest) {
    see_applied(id, node);
    checker_.published(id, manifest.meta);
    ++snapshots_taken_;
}

namespace {

// That one node differs the nodes are to find out by themselves: then nobody else looks.
bool nodes_are_left_to_themselves() {
    return mutated(Mutant::state_differs_on_one_node);
}

}  // namespace

void StepChecker::compare(NodeId id, Index applied, const node::Node& node) {
    if (!nodes_are_left_to_themselves() && !has_flipped_bit_[id.value - 1])
        agreement_.check(id, applied, node.machine(), committed_);
}

void StepChecker::compare_all(const node::Node& node) const {
    if (!nodes_are_left_to_themselves()) committed_.compare_all(node.machine());
}

// The machine of a snapshot stands for all entries up to its last.
void StepChecker::loaded(NodeId id, const node::Node& node) {
    const Index applied = node.core().state().applied;
    if (applied == checker_.applied_by(id)) return;
    compare(id, applied, node);
    is_new_[id.value - 1] = true;
    ++snapshots_installed_;
}

// A role shows in what a node sends before the end of its turn.
void StepChecker::see_role(NodeId id, const node::Node& node) {
    const raft::Role role = node.core().role();
    if (role == roles_[id.value - 1]) return;
    roles_[id.value - 1] = role;
    checker_.role(id, role);
}

void StepChecker::will_send(NodeId from, const node::Node& node, NodeId to, std::string_view frame) {
    see_role(from, node);
    auto decoded = wire::decode_peer_frame(frame);
    if (!decoded.ok()) throw Violation("a node sends what no node can read: " + decoded.error().message);
    if (is_witness(plan_, to) && !is_fit_for_witness(decoded->body))
        throw Violation(std::to_string(from.value) + " sends a witness what is for members with data");
    if (auto* message = std::get_if<raft::Message>(&decoded->body))
        checker_.will_send(from, {to, std::move(*message)});
}

void StepChecker::will_submit(NodeId id, const node::Node& node, const raft::Write& write) {
    see_role(id, node);
    checker_.will_submit(id, node.core().role(), write);
    if (node.core().role().kind != raft::RoleKind::leader) return;
    for (const raft::Entry& entry : write.append)
        if (entry.type == raft::EntryType::membership) check_new_votes(id, entry);
}

// Whatever the cluster writes from now on may have to wait for who gets a vote. A learner of a later term has
// heard another leader, which may have taken back what this one knows of it.
void StepChecker::check_new_votes(NodeId leader, const raft::Entry& entry) const {
    const auto membership = raft::decode_membership(entry.data.view());
    if (!membership) throw Violation("a leader proposes what is no membership");
    // The second entry of a change only takes the earlier voters out; who is new has had a vote since the
    // first.
    if (membership->outgoing.empty()) return;
    const auto& log = disks_[leader.value - 1].written();
    for (const NodeId voter : membership->voters) {
        const bool is_new = std::ranges::binary_search(members().learners, voter);
        if (!is_new || is_witness(plan_, voter) || roles_[voter.value - 1].term != entry.id.term) continue;
        // What is committed, the leader may have dropped from its disk by now.
        const auto& committed = checker_.committed();
        std::uint64_t lacks = 0;
        for (Index index = disks_[voter.value - 1].written().last() + 1; index <= log.last();
             index = index + 1)
            lacks +=
                (index.value <= committed.size() ? committed[index.value - 1] : log.at(index)).data.size();
        if (lacks > vote_lag_bytes_max_)
            throw Violation("node " + std::to_string(voter.value) + " gets a vote without the data");
    }
}

void StepChecker::turned(NodeId id, const node::Node& node) {
    see_role(id, node);
    checker_.core(id, node.core());
    see_applied(id, node);
    compare_what_was_built(id, node);
    for (const Alarm& alarm : node.alarms(agenda_.now()))
        if ((alarm.type == "CORRUPT" && !(has_flipped_bit_[id.value - 1] && node.is_damaged())) ||
            (alarm.type == "SPLIT" && !is_founded_twice_))
            throw Violation("an alarm is raised: " + alarm.message);
}

void StepChecker::see_applied(NodeId id, const node::Node& node) {
    const Index applied = node.core().state().applied;
    if (checker_.applied_by(id) == applied) return;
    for (Index index = checker_.applied_by(id) + 1; index <= applied; index = index + 1) {
        checker_.applied(id, node.core().role().term, disks_[id.value - 1].written().at(index));
        if (checker_.committed().size() == index.value && committed_.applied() < index)
            committed_.apply(checker_.committed().back(), agenda_.now());
    }
    if (bounded_history_ && applied == committed_.applied())
        committed_.compacted_by_itself(node.machine().compacted(), agenda_.now());
    if (!has_dropped_state(node)) compare(id, applied, node);
}

// In everything, as soon as the log goes no further.
void StepChecker::compare_what_was_built(NodeId id, const node::Node& node) {
    if (!is_new_[id.value - 1] || has_flipped_bit_[id.value - 1] ||
        checker_.applied_by(id) != committed_.applied())
        return;
    compare_all(node);
    is_new_[id.value - 1] = false;
}

}  // namespace kvbus::sim
