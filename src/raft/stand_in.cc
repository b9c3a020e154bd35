#include "raft/stand_in.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "base/mutant.h"
#include "base/sometimes.h"
#include "raft/failure_detector.h"
#include "raft/leadership.h"
#include "raft/read_index.h"
#include "raft/replication.h"
#include "raft/witness.h"

namespace kvbus::raft {
namespace {

// A recent floor keeps a member that starts from an old copy of its disk from winning with the witness.
constexpr int timeouts_between_floors = 10;
// In this many long election timeouts, the other members notice a lossy leader and replace it.
constexpr int timeouts_of_suspicion = 2;

// A voter that does not keep up has none, which is less than any index.
using Position = std::optional<Index>;

Position position_of(State& state, NodeId voter) {
    if (voter == state.config.self) return is_own_disk_stalled(state) ? Position{} : state.log.durable();
    const Progress& progress = *follower(state, voter);
    const bool keeps_up = progress.health() == Health::current || progress.health() == Health::unknown;
    return keeps_up ? progress.match() : Position{};
}

// What a quorum has reached, without and with the help of a witness.
struct Reach {
    Position alone;
    Position helped;
};

Reach reach_of(State& state) {
    if (state.leadership->stand_in.has_ended) return {};
    const auto with_witnesses_at = [&](Position position) {
        return reached_by_quorum(state.membership(), [&](NodeId voter) {
            return is_witness(state.membership(), voter) ? position : position_of(state, voter);
        });
    };
    return {with_witnesses_at(std::nullopt),
            with_witnesses_at(Index{std::numeric_limits<std::uint64_t>::max()})};
}

// If the fault is in this leader's link, a stand-in would leave the cluster with the one member that is about
// to drop out. A closed connection is no such sign, and a long silence outweighs it.
bool suspects_own_link(State& state, const WitnessProgress& witness) {
    const Duration suspicion = timeouts_of_suspicion * state.config.election_timeout_max;
    if (witness.missed == never || state.now - witness.missed >= suspicion) return false;
    return std::ranges::any_of(state.leadership->followers, [&](const Progress& member) {
        return may_lead(state.membership(), member.id()) && !member.is_lost() &&
               !answers_promptly(state, member) && silence_of(state, member) < suspicion;
    });
}

bool all_have(State& state, const std::vector<NodeId>& voters, Index index) {
    return std::ranges::all_of(voters, [&](NodeId voter) { return position_of(state, voter) >= index; });
}

std::vector<NodeId> choose_holders(State& state, const std::vector<NodeId>& present, const Reach& reach) {
    if (!state.leadership->stand_in.is_needed) return {};
    if (are_valid_holders(state.membership(), present) && all_have(state, present, Index{})) return present;
    std::vector<NodeId> fastest = voters_of(state.membership());
    std::erase_if(fastest, [&](NodeId voter) {
        return is_witness(state.membership(), voter) || position_of(state, voter) < reach.helped;
    });
    return fastest;
}

// The leader gives up nothing, since it cannot commit with these holders either. But it could not renew them
// at a witness that is out of reach, so the record stays then, unless the leader stops.
void release_useless_holders(State& state, WitnessProgress& witness) {
    if (witness.latest.record.holders.empty() || mutated(Mutant::witness_not_released_at_stop)) return;
    if (!state.leadership->stand_in.has_ended && !answers_promptly(state, *follower(state, witness.id)))
        return;
    sometimes(Sometimes::witness_released_without_quorum);
    send_record(state, witness, {});
}

void update_record(State& state, WitnessProgress& witness, const Reach& reach) {
    const WitnessRecord& record = witness.latest.record;
    std::vector<NodeId> holders = choose_holders(state, record.holders, reach);
    const EntryId floor = floor_of_next_record(state);
    const bool restores = confirmed_incarnation(state, witness) != witness.latest.incarnation;
    const bool is_floor_old =
        witness.is_acknowledged && floor != record.floor &&
        state.now - witness.asked >= timeouts_between_floors * state.config.election_timeout_max;
    if (record.serial != 0 && holders == record.holders && state.witness_config == record.witness_config &&
        !restores && !is_floor_old)
        return;
    if (holders.empty()) {
        if (floor.term != state.term || reach.alone < floor.index) return;
    } else {
        const bool is_heard = answers_promptly(state, *follower(state, witness.id));
        if (!all_have(state, holders, floor.index) || !(is_heard || restores)) return;
        // The missing members have probably stopped too. They must not come to depend on this one.
        if (record.holders.empty() && state.election.is_stopping) return;
        if (record.holders.empty() && suspects_own_link(state, witness))
            return sometimes(Sometimes::leader_suspects_own_link);
    }
    send_record(state, witness, std::move(holders));
}

// A witness that has died, or has not answered this leader yet, says nothing about the leader's link.
void note_missed_answers(State& state, WitnessProgress& witness) {
    const Progress& progress = *follower(state, witness.id);
    if (progress.is_lost()) {
        witness.missed = never;
    } else if (progress.acknowledged_round != 0 && !answers_promptly(state, progress) &&
               state.silence.resumed <= progress.heard()) {
        witness.missed = state.now;
    }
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

void direct_witnesses(State& state) {
    LeaderState& leadership = *state.leadership;
    if (leadership.witnesses.empty()) return;
    const Reach reach = reach_of(state);
    if (reach.helped) leadership.stand_in.is_needed = !reach.alone;
    for (WitnessProgress& witness : leadership.witnesses) {
        note_missed_answers(state, witness);
        if (reach.helped) {
            update_record(state, witness, reach);
        } else {
            release_useless_holders(state, witness);
        }
    }
    if (!leadership.stand_in.is_needed) return;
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

bool stands_in_for(const State& state, NodeId member) {
    const auto omits_member = [&](const std::vector<NodeId>& holders) {
        return !holders.empty() && !std::ranges::binary_search(holders, member);
    };
    return std::ranges::any_of(state.leadership->witnesses, [&](const WitnessProgress& witness) {
        return is_voter(state.membership(), witness.id) && may_lead(state.membership(), member) &&
               (omits_member(witness.latest.record.holders) || omits_member(witness.former_holders));
    });
}

bool stands_in_without_use(const State& state) {
    const LeaderState& leadership = *state.leadership;
    if (!leadership.stand_in.is_needed) return false;
    const Index last = state.log.last().index;
    return reached_by_quorum(state.membership(), [&](NodeId voter) {
               if (voter == state.config.self) return last;
               return std::ranges::find(leadership.followers, voter, &Progress::id)->match();
           }) == last;
}

}  // namespace kvbus::raft
