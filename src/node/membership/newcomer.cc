#include "node/membership/newcomer.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "raft/membership.h"

namespace kvbus::node {
namespace {

bool is_no_later(raft::EntryId last, raft::EntryId than) {
    return std::pair(last.term, last.index) <= std::pair(than.term, than.index);
}

}  // namespace

Newcomer::Newcomer(const raft::Config& config, const raft::Boot& boot)
    : self_(config.self),
      is_new_(!config.is_witness && !boot.base.index && boot.entries.empty() && !boot.hard_state.vote),
      request_age_max_(10 * config.election_timeout_max) {}

bool Newcomer::passes_over(Instant now, NodeId from, const raft::Message& message,
                           const raft::Membership& membership) {
    const auto* request = std::get_if<raft::VoteRequest>(&message.body);
    const auto* of_witness = std::get_if<raft::WitnessReply>(&message.body);
    // A blank witness knows of no entry. Any other one takes part in the election itself.
    if (is_new_ && of_witness != nullptr && of_witness->serial == 0 && raft::is_witness(membership, from))
        requests_[from] = {{}, now};
    if (!is_new_ || request == nullptr) return false;
    const std::vector<NodeId> voters = raft::voters_of(membership);
    if (std::ranges::find(voters, from) != voters.end()) requests_[from] = {request->last, now};
    if (!request->last.index) return false;
    const bool has_the_last_log = std::ranges::all_of(voters, [&](NodeId voter) {
        if (voter == self_) return true;
        const auto known = requests_.find(voter);
        return known != requests_.end() && now - known->second.at < request_age_max_ &&
               is_no_later(known->second.last, request->last);
    });
    return !has_the_last_log;
}

void Newcomer::will_store(const raft::Write& write) {
    const bool votes = write.hard_state && write.hard_state->vote;
    if (votes || write.install || !write.append.empty()) is_new_ = false;
}

}  // namespace kvbus::node
