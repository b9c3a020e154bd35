#include "sim/promises/rollback.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "scenario/violation.h"
#include "sim/cluster.h"
#include "sim/members.h"
#include "wire/peer_frames.h"

namespace kvbus::sim {
namespace {

using scenario::Violation;
using std::chrono::microseconds;

constexpr Duration for_ever = std::chrono::hours{1};
constexpr std::uint64_t rollback_stream = 5;  // See AuditStream.

Plan quiet_plan_from(const Plan& plan) {
    return {.seed = plan.seed,
            .nodes = plan.nodes,
            .witness = 1,
            .foundings = plan.foundings,
            .campaigns_after_restart = plan.campaigns_after_restart,
            .clients = 1,
            .calls = 1,
            .think_us = 200'000,
            .writes = 1'000'000,
            .faults = {{.kind = FaultKind::old_copies}}};  // It is not inflicted, and permits SPLIT.
}

// A witness with a disk that syncs at once.
class LoneWitness final : private node::Transport, private node::Disk, private node::Replies {
  public:
    LoneWitness(const node::Config& config, const raft::Boot& boot, Instant now)
        : stored_(boot.hard_state), node_(config, {.raft = boot}, {*this, *this, *this}, now) {}

    // Returns the frames that the witness sends.
    std::vector<std::pair<NodeId, std::string>> step(Instant now, const std::string& frame) {
        node_.peer_frame(now, frame);
        node_.turn(now);
        if (written_) node_.persisted(now, *std::exchange(written_, std::nullopt));
        node_.turn(now);
        return std::exchange(sent_, {});
    }
    [[nodiscard]] const raft::WitnessRecord& record() const { return *stored_.record; }

  private:
    void send(NodeId to, std::string frame, node::Lane /*lane*/) override {
        sent_.emplace_back(to, std::move(frame));
    }
    void connect(std::span<const Member> /*nodes*/) override {}
    void send(const node::Route& /*route*/, std::string /*body*/) override {}
    void submit(raft::Write write) override {
        if (write.hard_state) stored_ = *write.hard_state;
        written_ = write.id;
    }
    [[nodiscard]] Usage usage() const override { return {}; }
    // A witness has neither entries nor snapshots.
    void fetch(raft::LogFetch /*fetch*/) override {}
    void store(wire::SnapshotChunk /*chunk*/) override {}
    void publish(wire::SnapshotManifest /*manifest*/, Index /*drop_through*/) override {}
    void load(wire::SnapshotManifest /*manifest*/) override {}
    void discard(std::uint64_t /*snapshot*/) override {}
    void read(wire::ChunkName /*chunk*/) override {}
    void mark_corrupt(std::optional<std::string> /*why*/) override {}
    void dispose(machine::Machine /*machine*/) override {}

    raft::HardState stored_;
    std::optional<raft::WriteId> written_;
    std::vector<std::pair<NodeId, std::string>> sent_;
    node::Node node_;
};

template <class Body>
const Body* message_in(const Result<wire::PeerFrame>& frame) {
    const auto* message = std::get_if<raft::Message>(&frame->body);
    return message != nullptr ? std::get_if<Body>(&message->body) : nullptr;
}

void restart_members(Cluster& cluster, std::uint64_t seed) {
    cluster.reseed(seed);
    for (NodeId member{1}; member != founding_witness_of(cluster.plan()); ++member.value)
        cluster.crash(member, {});
}

// Checks what the witness does with one frame of the rolled-back members. Returns its greetings.
std::vector<std::pair<NodeId, std::string>> pass_to(LoneWitness& witness, Instant now,
                                                    const std::string& frame) {
    const raft::WitnessRecord before = witness.record();
    const auto received = wire::decode_peer_frame(frame);
    const auto* request = message_in<raft::WitnessRequest>(received);
    std::vector<std::pair<NodeId, std::string>> greetings;
    for (auto& [to, bytes] : witness.step(now, frame)) {
        const auto sent = wire::decode_peer_frame(bytes);
        if (request != nullptr && message_in<raft::WitnessReply>(sent) != nullptr &&
            witness.record() != request->record)
            throw Violation("after a rollback, the witness acknowledges a record that it does not hold");
        if (std::holds_alternative<wire::Greeting>(sent->body)) greetings.emplace_back(to, std::move(bytes));
    }
    if (before.floor.term == before.term && witness.record().floor.index < before.floor.index)
        throw Violation("after a rollback, the witness gives up a floor that was committed");
    return greetings;
}

}  // namespace

void audit_rollback(const Plan& plan) {
    const NodeId witness_id = founding_witness_of(plan);
    if (!witness_id) return;
    Random dice = stream(plan.seed, Use::liveness, rollback_stream);
    const Plan quiet = quiet_plan_from(plan);
    const Duration timeout = microseconds{quiet.election_us};
    const Instant fork = Instant{} + (dice.chance(0.25) ? Duration{} : 6 * timeout);

    Cluster first(quiet), second(quiet);
    for (Cluster* cluster : {&first, &second}) {
        cluster->start();
        cluster->run_until(fork);
    }
    // After a restart, both histories have a leader of the same term. Only a longer run moves the floor on.
    if (dice.chance(0.5)) {
        first.run_until(fork + timeout * dice.below(3));
        restart_members(first, dice.next());
    }
    first.run_until(fork + timeout * (dice.chance(0.5) ? 6 : 30));
    const raft::Boot boot = first.replica(witness_id).disk().image().boot(founders_of(quiet), {});
    if (!boot.hard_state.record) return;

    const Index shared{second.checker().committed_count()};
    second.crash(witness_id, for_ever);
    restart_members(second, dice.next());
    if (dice.chance(0.5)) {  // The witness boots late, and the next leader's floor may be above its own.
        second.run_until(fork + 40 * timeout);
        if (dice.chance(0.5)) restart_members(second, dice.next());
    }
    // Members that hear a greeting may raise their alarm before they have sent any record.
    const Instant heard_from = second.agenda().now() + (dice.chance(0.5) ? 6 * timeout : Duration{});
    LoneWitness witness(second.replica(witness_id).config(), boot, second.agenda().now());
    second.tap_frames([&](NodeId /*from*/, NodeId to, const std::string& frame) {
        if (to != witness_id) return;
        auto greetings = pass_to(witness, second.agenda().now(), frame);
        if (second.agenda().now() < heard_from) return;
        for (auto& [member, greeting] : greetings)
            second.agenda().after(
                {}, [&second, member, greeting] { second.replica(member).peer_frame(greeting); });
    });
    second.run_until(heard_from + 12 * timeout);

    // The last entries before the fork may have been stored without being committed.
    constexpr std::uint64_t entries_in_doubt = 4;
    const raft::WitnessRecord& record = *boot.hard_state.record;
    const bool has_lost_entries =
        record.floor.term == record.term && record.floor.index > shared + entries_in_doubt;
    if (quiet.foundings == 0 || !has_lost_entries) return;
    if (witness.record() != record)
        throw Violation("the witness stores a record of members that were rolled back");
    const auto lacks_alarm = [](const auto& replica) {
        return replica->is_up() && !replica->has_split_alarm();
    };
    if (std::ranges::any_of(second.replicas(), lacks_alarm))
        throw Violation("members that were rolled back raise no alarm beside their witness");
}

}  // namespace kvbus::sim
