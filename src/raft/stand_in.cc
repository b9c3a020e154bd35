#include "raft/stand_in.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "raft/leadership.h"
#include "raft/read_index.h"
#include "raft/replication.h"
#include "raft/witness.h"

namespace kvbus::raft {
namespace {

constexpr int heartbeats_of_patience = 4;
// A recent floor keeps a member that starts from an old copy of its disk from winning with the witness.
constexpr int timeouts_between_floors = 10;

using Position = std::optional<Index>;  // A silent voter has none, which is less than any index.

Duration patience_of(const State& state) {
    return heartbeats_of_patience * state.config.heartbeat_interval + state.election.round_trip;
}

// A voter that keeps up is heard, or acknowledges an entry, within this time.
Duration usual_delay_of(const State& state) {
    return patience_of(state) - heartbeats_of_patience / 2 * state.config.heartbeat_interval;
}

// This node's own stall does not count.
Duration time_since(const State& state, Instant then) {
    return state.now - std::max(then, state.silence.resumed);
}

Position position_of(State& state, NodeId voter) {
    if (voter == state.config.self) return state.log.durable();
    const Progress* progress = follower(state, voter);
    if (progress->is_lost() || time_since(state, progress->heard()) >= patience_of(state))
        return std::nullopt;
    return progress->match();
}

// What a quorum has reached, without and with the help of a witness.
struct Reach {
    Position alone;
    Position helped;
};

Reach reach_of(State& state) {
    const auto with_witnesses_at = [&](Position position) {
        return reached_by_quorum(state.membership(), [&](NodeId voter) {
            return is_witness(state.membership(), voter) ? position : position_of(state, voter);
        });
    };
    return {with_witnesses_at(std::nullopt),
            with_witnesses_at(Index{std::numeric_limits<std::uint64_t>::max()})};
}

// Measures the time from when a witness could commit an entry until the members do so by themselves.
void update_need(State& state, const Reach& reach) {
    StandIn& stand_in = state.leadership->stand_in;
    const Duration waited = time_since(state, stand_in.since);
    if (!reach.alone) stand_in.is_needed = true;
    if (reach.alone >= stand_in.awaited) {
        if (waited < usual_delay_of(state) || reach.alone == reach.helped) stand_in.is_needed = false;
    } else if (waited >= patience_of(state)) {
        stand_in.is_needed = true;
        stand_in.overdue = stand_in.awaited;
    } else {
        return;
    }
    stand_in.awaited = *reach.helped;
    stand_in.since = state.now;
}

bool all_have(State& state, const std::vector<NodeId>& voters, Index index) {
    return std::ranges::all_of(voters, [&](NodeId voter) { return position_of(state, voter) >= index; });
}

std::vector<NodeId> choose_holders(State& state, const std::vector<NodeId>& present, const Reach& reach) {
    const StandIn& stand_in = state.leadership->stand_in;
    if (!stand_in.is_needed) return {};
    if (are_valid_holders(state.membership(), present) && all_have(state, present, stand_in.overdue))
        return present;
    std::vector<NodeId> fastest = voters_of(state.membership());
    std::erase_if(fastest, [&](NodeId voter) {
        return is_witness(state.membership(), voter) || position_of(state, voter) < reach.helped;
    });
    return fastest;
}

void direct(State& state, WitnessProgress& witness, const Reach& reach) {
    const WitnessRecord& record = witness.latest.record;
    std::vector<NodeId> holders = choose_holders(state, record.holders, reach);
    const EntryId floor = floor_of_next_record(state);
    const bool restores = confirmed_incarnation(state, witness) != witness.latest.incarnation;
    const bool is_floor_old =
        witness.is_acknowledged && floor != record.floor &&
        state.now - witness.asked >= timeouts_between_floors * state.config.election_timeout_max;
    if (record.serial != 0 && holders == record.holders && state.brief == record.brief && !restores &&
        !is_floor_old)
        return;
    if (holders.empty()) {
        if (floor.term != state.term || reach.alone < floor.index) return;
    } else {
        const bool is_heard = state.now - follower(state, witness.id)->heard() < usual_delay_of(state);
        if (!all_have(state, holders, floor.index) || !(is_heard || restores)) return;
    }
    send_record(state, witness, std::move(holders));
}

}  // namespace

void track_witnesses(State& state) {
    std::vector<WitnessProgress>& witnesses = state.leadership->witnesses;
    const Membership& membership = state.membership();
    std::erase_if(witnesses,
                  [&](const WitnessProgress& witness) { return !is_witness(membership, witness.id); });
    for (const NodeId id : membership.witnesses)
        if (std::ranges::count(witnesses, id, &WitnessProgress::id) == 0) witnesses.push_back({id});
    if (witnesses.empty()) state.leadership->stand_in.is_needed = false;
}

// Otherwise a failover would take the leader's patience longer.
void note_absent_voters(State& state, NodeId lost_leader) {
    if (state.leadership->witnesses.empty()) return;
    for (Progress& progress : state.leadership->followers) {
        if (!may_lead(state.membership(), progress.id()) || state.election.tally.has_answered(progress.id()))
            continue;
        progress.hear(progress.id() == lost_leader ? state.now - patience_of(state)
                                                   : state.election.campaign_began);
    }
}

void direct_witnesses(State& state) {
    if (state.leadership->witnesses.empty()) return;
    const Reach reach = reach_of(state);
    if (reach.helped) {
        update_need(state, reach);
        for (WitnessProgress& witness : state.leadership->witnesses)
            direct(state, witness, reach);
    }
    if (!state.leadership->stand_in.is_needed) return;
    advance_commit(state);
    confirm_reads(state);
}

void repeat_records(State& state) {
    for (const WitnessProgress& witness : state.leadership->witnesses)
        if (witness.latest.record.serial != 0 && !witness.is_acknowledged)
            state.send_to(witness.id, witness.latest);
}

std::vector<NodeId> holders_in_effect(const State& state) {
    for (const WitnessProgress& witness : state.leadership->witnesses) {
        if (!is_voter(state.membership(), witness.id)) continue;
        if (!witness.latest.record.holders.empty()) return witness.latest.record.holders;
        if (!witness.former_holders.empty()) return witness.former_holders;
    }
    return {};
}

}  // namespace kvbus::raft
