#include "raft/quorum.h"

#include "base/mutant.h"

namespace kvbus::raft {

bool VoteTally::has_answered(NodeId voter) const {
    return std::ranges::count(granted_, voter) + std::ranges::count(denied_, voter) > 0;
}

void VoteTally::record(NodeId voter, bool granted) {
    auto& votes = granted ? granted_ : denied_;
    if (mutated(Mutant::duplicate_votes)) return votes.push_back(voter);
    if (!has_answered(voter)) votes.push_back(voter);
}

void VoteTally::record(NodeId witness, const WitnessVote& vote) {
    if (!has_answered(witness) && !vote.holders.empty()) holders_[witness] = vote.holders;
    record(witness, vote.vote.granted);
}

// Rule 3 of raft/witness.h.
bool VoteTally::counts(NodeId voter) const {
    const auto holders = holders_.find(voter);
    return holders == holders_.end() ||
           std::ranges::find_first_of(granted_, holders->second) != granted_.end();
}

VoteTally::Outcome VoteTally::outcome(const Membership& membership, NodeId presumed_dead) const {
    const Outcome outcome = outcome_among(membership.voters, presumed_dead);
    if (!is_joint(membership) || outcome == Outcome::lost) return outcome;
    const Outcome of_outgoing = outcome_among(membership.outgoing, presumed_dead);
    if (outcome == Outcome::won || of_outgoing == Outcome::lost) return of_outgoing;
    return Outcome::open;
}

VoteTally::Outcome VoteTally::outcome_among(const std::vector<NodeId>& voters, NodeId presumed_dead) const {
    const auto is_voter = [&](NodeId node) { return std::ranges::binary_search(voters, node); };
    const auto granted = static_cast<std::size_t>(
        std::ranges::count_if(granted_, [&](NodeId node) { return is_voter(node) && counts(node); }));
    auto denied = static_cast<std::size_t>(std::ranges::count_if(denied_, is_voter));
    if (is_voter(presumed_dead) && !has_answered(presumed_dead)) ++denied;

    const std::size_t majority = majority_of(voters.size());
    if (granted >= majority) return Outcome::won;
    return denied > voters.size() - majority ? Outcome::lost : Outcome::open;
}

}  // namespace kvbus::raft
