// Watches the witnesses of a cluster for the invariant and the rules of raft/witness.h. It is a part of the
// Checker, and throws each finding as a Violation.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "raft/core.h"
#include "scenario/memory_disk.h"

namespace kvbus::scenario {

class WitnessChecker {
  public:
    using IsDurableAt = std::function<bool(NodeId, raft::EntryId)>;
    WitnessChecker(std::span<const MemoryDisk> disks, IsDurableAt is_durable_at)
        : disks_(disks), is_durable_at_(std::move(is_durable_at)) {}

    void starts_blank(NodeId witness);
    // `members` returns the membership that the sender goes by.
    void will_send(NodeId from, const raft::Envelope& envelope,
                   const std::function<raft::Membership()>& members);
    void check_promise(NodeId from, const raft::Envelope& envelope) const;
    void stored(NodeId witness, const raft::WitnessRecord& record);

    // Whether the witness may have counted for the commit of this entry.
    [[nodiscard]] bool vouches_for(NodeId witness, raft::EntryId entry) const;
    void note_help(NodeId witness, raft::EntryId entry) { witnesses_[witness].helped = entry; }
    // `others` are the members with a log that have voted for the candidate.
    [[nodiscard]] bool vote_counts(NodeId witness, Term term, NodeId candidate, raft::EntryId last,
                                   std::span<const NodeId> others) const;

    // Returns the stored record and those that may still replace it.
    [[nodiscard]] std::vector<raft::WitnessRecord> possible_records(NodeId witness) const;

  private:
    using RecordId = std::pair<Term, std::uint64_t>;
    struct Witness {
        raft::EntryId helped;  // This is the last entry whose commit needed the witness.
        std::map<RecordId, raft::WitnessRecord> sent;
        std::map<std::pair<Term, NodeId>, raft::WitnessRecord> votes;  // The record was stored at the vote.
        std::map<NodeId, raft::EntryId> longest_logs;  // Each candidate has named no later entry.
        bool is_blank = false;
        // Since the witness became blank:
        std::set<std::pair<Term, NodeId>> confirmations;
        std::map<Term, std::uint64_t> first_restoring_serial;
    };
    [[nodiscard]] const raft::HardState& durable(NodeId node) const {
        return disks_[node.value - 1].durable().hard_state;
    }
    [[nodiscard]] bool protects(const raft::WitnessRecord& record, raft::EntryId entry) const;
    void check_asked_last(NodeId candidate, Term term, const raft::Membership& members) const;

    std::span<const MemoryDisk> disks_;
    IsDurableAt is_durable_at_;
    std::map<NodeId, Witness> witnesses_;
    // In these terms a member with a log has voted for that candidate.
    std::set<std::pair<Term, NodeId>> supported_;
};

}  // namespace kvbus::scenario
