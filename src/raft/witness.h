// The rules of a witness: a voter that keeps no log. stand_in.h decides when a leader uses them, which is a
// matter of liveness only. tests/model checks the rules, and each has a mutant.
//
// A witness stores its term, its vote and one record from a leader. A record has a *floor*, which is an
// entry, and may name *holders*, which are voters with a log. While it names holders, the witness *stands
// in*: the leader counts it as if it had the entries that all holders have. Quorums are otherwise unchanged.
//
// Invariant: an entry that was committed with the help of a witness is at or below the floor of the record
// on its disk, or on the disks of all holders of that record. Or the witness is *blank*: it has no record.
//
// The witness
//   1. votes once in a term, as any voter does; storing a record uses up that term's vote;
//   2. votes for no log that ends below the floor;
//   3. counts in an election only together with a holder, unless the candidate's log is of a later term than
//      the record;
//   4. keeps its record through later terms and votes;
//   5. stores no record of an earlier term than its own,
//   6. and none that precedes the stored one;
//   7. acknowledges a record once it is durable.
// The leader
//   8. counts the witness only once its latest record is acknowledged,
//   9. and stops when it sends a record with other holders;
//  10. counts it only for what all holders have: entries, ReadIndex rounds and signs of life;
//  11. puts the floor at or above its commit index,
//  12. and at or above the end of its log at the election, which covers what earlier leaders committed.
// A blank witness may have lost its votes and its record. Therefore
//  13. it neither votes nor confirms a leader;
//  14. a leader restores it only after all voters with a log have confirmed that leader since, which shows
//      that the lost disk knew no later term;
//  15. it stores only a record that names its incarnation, and so no delayed one.
// Members that start from empty disks or old copies repeat terms and serial numbers. Therefore a witness
//  16. acknowledges only the very record that it holds;
//  17. keeps the epochs of its record, and stores no record of another history (founding_guard.h);
//  18. stores no record whose floor shows that its leader lacks an earlier, committed floor.
// So that a stop is no worse than a crash,
//  19. a leader releases the witness when its holders can commit no more.
// While the members change, rule 14 may not ask a candidate for which the lost disk has voted. Therefore
//  20. a candidate that is being added or removed asks a witness last, when no other vote is missing.
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include "base/mutant.h"
#include "raft/state.h"

namespace kvbus::raft {

// --- at the witness ---

[[nodiscard]] bool is_blank_witness(const State& state);
void report_blank_to_candidate(State& state, NodeId candidate, Term term);
void adopt_members_of_record(State& state);
void handle_witness_request(State& state, NodeId from, const WitnessRequest& request);
[[nodiscard]] bool reaches_floor(const State& state, EntryId candidate_last);
[[nodiscard]] std::vector<NodeId> holders_needed_by(const State& state, NodeId candidate,
                                                    EntryId candidate_last);

// --- at a candidate ---

[[nodiscard]] bool asks_witnesses_last(const State& state);

// --- at the leader ---

[[nodiscard]] EntryId floor_of_next_record(const State& state);
// Returns the incarnation that the next record may name, or 0.
[[nodiscard]] std::uint64_t confirmed_incarnation(const State& state, const WitnessProgress& witness);
void send_record(State& state, WitnessProgress& witness, std::vector<NodeId> holders);
void handle_witness_reply(State& state, NodeId from, const WitnessReply& reply);
[[nodiscard]] RecordState record_state(const State& state);

// Whether the holders can be counted, and whether one of them can lead after a change of members.
[[nodiscard]] bool are_valid_holders(const Membership& membership, std::span<const NodeId> holders);
// Returns nothing unless the voter is a witness that counts now.
[[nodiscard]] std::span<const NodeId> counted_holders(const State& state, NodeId voter);

// As reached_by_quorum(), with the help of the witnesses that stand in.
template <class ValueOf>
[[nodiscard]] auto reached_with_witnesses(const State& state, ValueOf value_of) {
    if (!state.leadership->stand_in.is_needed) return reached_by_quorum(state.membership(), value_of);
    return reached_by_quorum(state.membership(), [&](NodeId voter) {
        const std::span<const NodeId> holders = counted_holders(state, voter);
        if (holders.empty()) return value_of(voter);
        NodeId slowest = std::ranges::min(holders, {}, value_of);
        if (mutated(Mutant::witness_counted_with_one_holder))
            slowest = std::ranges::max(holders, {}, value_of);
        return std::max(value_of(voter), value_of(slowest));
    });
}

}  // namespace kvbus::raft
