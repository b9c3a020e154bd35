#include "raft/witness.h"

#include <utility>

#include "raft/election.h"
#include "raft/persistence.h"

namespace kvbus::raft {
namespace {

bool precedes(EntryId one, EntryId other) {
    return std::pair(one.term, one.index) < std::pair(other.term, other.index);
}

// A floor of its record's own term was committed. Every later leader of that history has that entry, and puts
// the entries of its own term behind it.
bool sinks_below_commit(const WitnessRecord& stored, const WitnessRecord& record) {
    if (stored.floor.term != stored.term || mutated(Mutant::witness_lets_floor_sink)) return false;
    const bool is_of_later_term = record.floor.term > stored.floor.term;
    return record.floor.index < stored.floor.index + (is_of_later_term ? 1 : 0);
}

}  // namespace

bool is_blank_witness(const State& state) {
    return state.config.is_witness && !state.record && !mutated(Mutant::blank_witness_votes);
}

// A member with an empty log waits to hear from all voters (node/membership/newcomer.h). The reply needs a
// term, which must not interrupt the very first campaign.
void report_blank_to_candidate(State& state, NodeId candidate, Term term) {
    constexpr Term first{1};
    if (term > first)
        state.send.push_back({candidate, {std::max(state.term, first), WitnessReply{0, state.incarnation}}});
}

void adopt_members_of_record(State& state) {
    std::optional<Membership> members = decode_membership(state.record->witness_config.members.view());
    if (!members || *members == state.membership()) return;
    state.memberships = Memberships(std::move(*members), Index{});
    state.has_new_members = true;
}

void handle_witness_request(State& state, NodeId from, const WitnessRequest& request) {
    const WitnessRecord& record = request.record;
    hear_leader(state, from);
    bool names_this_process = request.incarnation == state.incarnation;
    if (mutated(Mutant::blank_witness_takes_delayed_record)) names_this_process = request.incarnation != 0;
    if (!state.record && !names_this_process) return;
    if (state.record && state.record->term == record.term) {
        const bool holds_record = mutated(Mutant::witness_acknowledges_other_record)
                                      ? record.serial == state.record->serial
                                      : record == *state.record;
        // The first copy is acknowledged by its write.
        if (holds_record && hard_state_is_durable(state)) state.send_to(from, WitnessReply{record.serial});
        if (record.serial == state.record->serial) return;
        if (record.serial < state.record->serial && !mutated(Mutant::witness_takes_earlier_record)) return;
    }
    if (state.record && sinks_below_commit(*state.record, record)) return;
    state.record = record;
    if (!state.vote) state.vote = from;
    adopt_members_of_record(state);
    if (mutated(Mutant::witness_ack_before_sync)) return state.send_to(from, WitnessReply{record.serial});
    state.promise_to(from, WitnessReply{record.serial});
}

bool reaches_floor(const State& state, EntryId candidate_last) {
    return !state.record || !precedes(candidate_last, state.record->floor) ||
           mutated(Mutant::witness_ignores_floor);
}

// Rule 14 asks only the voters of one leader, which may not count this candidate among them.
bool asks_witnesses_last(const State& state) {
    const Membership& membership = state.membership();
    const auto is_among = [&](const std::vector<NodeId>& voters) {
        return std::ranges::binary_search(voters, state.config.self);
    };
    const bool votes_in_both_halves =
        is_among(membership.voters) && (membership.outgoing.empty() || is_among(membership.outgoing));
    return !votes_in_both_halves && !mutated(Mutant::witness_asked_before_members);
}

// The leader of a later term had all that was committed before it.
std::vector<NodeId> holders_needed_by(const State& state, NodeId candidate, EntryId candidate_last) {
    if (!state.record || candidate_last.term > state.record->term || mutated(Mutant::witness_ignores_holders))
        return {};
    const std::vector<NodeId>& holders = state.record->holders;
    if (reaches_floor(state, candidate_last)) return holders;
    // The vote is denied. The candidate learns whom it waits for, and can say so. A holder is below the floor
    // only if it has started from an old copy.
    if (!holders.empty() && !std::ranges::binary_search(holders, candidate)) return holders;
    std::vector<NodeId> others = voters_of(state.membership());
    std::erase_if(others,
                  [&](NodeId voter) { return voter == candidate || !may_lead(state.membership(), voter); });
    return others;
}

EntryId floor_of_next_record(const State& state) {
    const EntryId committed{*state.log.term_of(state.commit), state.commit};
    if (mutated(Mutant::witness_floor_below_commit)) return state.leadership->elected_with;
    if (mutated(Mutant::witness_floor_below_election)) return committed;
    return std::max(committed, state.leadership->elected_with, precedes);
}

std::uint64_t confirmed_incarnation(const State& state, const WitnessProgress& witness) {
    const bool is_confirmed = std::ranges::all_of(state.leadership->followers, [&](const Progress& follower) {
        return !may_lead(state.membership(), follower.id()) ||
               follower.acknowledged_round >= witness.confirming_round;
    });
    return is_confirmed || mutated(Mutant::witness_restored_without_confirmation)
               ? witness.blank_incarnation
               : witness.latest.incarnation;
}

void send_record(State& state, WitnessProgress& witness, std::vector<NodeId> holders) {
    const WitnessRecord& before = witness.latest.record;
    if (holders != before.holders) {
        if (!before.holders.empty()) witness.former_holders = before.holders;
        witness.has_stored_holders = mutated(Mutant::witness_counted_before_ack);
    }
    witness.latest = {{state.term, before.serial + 1, floor_of_next_record(state), std::move(holders),
                       state.witness_config},
                      confirmed_incarnation(state, witness)};
    witness.asked = state.now;
    witness.is_acknowledged = false;
    witness.unacknowledged_since = std::min(witness.unacknowledged_since, state.now);
    state.send_to(witness.id, witness.latest);
}

void handle_witness_reply(State& state, NodeId from, const WitnessReply& reply) {
    LeaderState& leadership = *state.leadership;
    const auto witness = std::ranges::find(leadership.witnesses, from, &WitnessProgress::id);
    if (witness == leadership.witnesses.end()) return;
    if (reply.serial == 0) {
        if (std::exchange(witness->blank_incarnation, reply.incarnation) != reply.incarnation)
            witness->confirming_round = leadership.round + 1;
    } else if (reply.serial == witness->latest.record.serial) {
        witness->is_acknowledged = witness->has_stored_holders = witness->has_stored_any = true;
        witness->unacknowledged_since = never;
        witness->former_holders.clear();
    }
}

RecordState record_state(const State& state) {
    // Even the farthest witness answers within half an election timeout.
    const Duration wait_max = 2 * state.config.election_timeout_max;
    for (const WitnessProgress& witness : state.leadership->witnesses) {
        if (!is_voter(state.membership(), witness.id)) continue;
        if (witness.unacknowledged_since != never && state.now - witness.unacknowledged_since >= wait_max)
            return RecordState::overdue;
        if (!witness.has_stored_any || witness.blank_incarnation != witness.latest.incarnation)
            return RecordState::missing;
    }
    return RecordState::stored;
}

bool are_valid_holders(const Membership& membership, std::span<const NodeId> holders) {
    return std::ranges::all_of(holders, [&](NodeId holder) { return is_voter(membership, holder); }) &&
           std::ranges::find_first_of(holders, membership.voters) != holders.end();
}

std::span<const NodeId> counted_holders(const State& state, NodeId voter) {
    const std::vector<WitnessProgress>& witnesses = state.leadership->witnesses;
    const auto witness = std::ranges::find(witnesses, voter, &WitnessProgress::id);
    if (witness == witnesses.end()) return {};
    std::span<const NodeId> holders;
    if (mutated(Mutant::witness_counted_for_former_holders)) holders = witness->former_holders;
    if (witness->has_stored_holders) holders = witness->latest.record.holders;
    return are_valid_holders(state.membership(), holders) ? holders : std::span<const NodeId>{};
}

}  // namespace kvbus::raft
