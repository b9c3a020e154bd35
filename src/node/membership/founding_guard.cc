#include "node/membership/founding_guard.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"
#include "base/sometimes.h"
#include "machine/mix.h"
#include "node/health/foreign_peers.h"
#include "node/membership/member_plan.h"
#include "raft/membership.h"

namespace kvbus::node {
namespace {

// The first index at which the logs are known to differ, because only one of them has an epoch there.
std::optional<Index> first_difference(std::span<const wire::Epoch> own, const wire::LogIdentity& other) {
    if (own.empty()) return other.founding.id == 0 ? std::nullopt : std::optional(other.founding.index);
    if (other.founding.id == 0) return own.front().index;
    if (other.founding != own.front()) return std::min(own.front().index, other.founding.index);
    if (other.newest.id == 0 || other.newest == own.back()) return std::nullopt;

    const bool may_be_forgotten = own.size() >= wire::epochs_max && other.newest.index < own[1].index;
    if (may_be_forgotten) return own[1].index;
    const auto shared = std::ranges::find(own, other.newest);
    return shared == own.end() ? other.newest.index : std::next(shared)->index;
}

// An epoch that is not committed proves nothing, and must not hide a committed one that does.
bool differs_in_committed_epoch(std::span<const wire::Epoch> own, Index commit, wire::LogIdentity other) {
    if (other.newest_committed.id == 0) return false;
    other.newest = other.newest_committed;
    const std::optional<Index> difference = first_difference(own, other);
    return difference && std::min(commit, other.commit) >= *difference;
}

// Finds a history whose own writes are so few that they end before an epoch of this one.
bool ends_beside_epoch(std::span<const wire::Epoch> own, Index commit, const wire::LogIdentity& other) {
    const auto lies_beside_epoch = [&](raft::EntryId entry) {
        return entry.term > Term{} && std::ranges::any_of(own, [&](const wire::Epoch& epoch) {
                   return epoch.index <= commit && entry.index > epoch.preceding.index &&
                          entry.term <= epoch.preceding.term;
               });
    };
    return lies_beside_epoch({other.commit_term, other.commit}) || lies_beside_epoch(other.before_no_ops);
}

// A follower that lacks an epoch sends only these, and must be heard so that it can catch up.
bool is_from_follower(const raft::Message& message) {
    return std::holds_alternative<raft::VoteReply>(message.body) ||
           std::holds_alternative<raft::AppendReply>(message.body) ||
           std::holds_alternative<raft::HeartbeatReply>(message.body) ||
           std::holds_alternative<raft::ReadRequest>(message.body);
}

// Such a reply was meant for an earlier process that led the same term with another log.
bool acknowledges_from(Index difference, const raft::Message& message) {
    const auto* reply = std::get_if<raft::AppendReply>(&message.body);
    return reply != nullptr && reply->accepted && reply->match >= difference;
}

}  // namespace

const std::vector<wire::Epoch>& FoundingGuard::epochs() const {
    const raft::Membership& membership = replica_.core.membership();
    if (membership.directory != directory_) {
        directory_ = membership.directory;
        epochs_ = wire::epochs_of(membership);
    }
    return epochs_;
}

void FoundingGuard::will_apply(const raft::Entry& entry) {
    if (entry.type != raft::EntryType::no_op) return;
    if (std::exchange(last_no_op_, entry.id) != replica_.applied) before_no_ops_ = replica_.applied;
}

// A leader may begin its epoch before it has applied its own no-op.
raft::EntryId FoundingGuard::last_before_no_ops() const {
    const Term term = replica_.role.term;
    const bool has_applied_no_op = replica_.applied == last_no_op_ || replica_.applied.term == term;
    raft::EntryId last = has_applied_no_op ? before_no_ops_ : replica_.applied;
    for (const raft::Entry& entry : replica_.core.unapplied())
        if (entry.id.term < term && entry.type != raft::EntryType::no_op) last = entry.id;
    return last;
}

void FoundingGuard::turn(Instant now) {
    std::erase_if(proofs_, [&](const auto& proof) { return proof.second.expires <= now; });
    raft::Core& core = replica_.core;
    if (allows_proposals() || !replica_.leads()) return;
    const Term term = replica_.role.term;
    const std::uint64_t id = machine::mix(config_.founding_id, term.value) | 1;
    const auto own = std::ranges::find(epochs(), id, &wire::Epoch::id);
    if (own != epochs_.end()) {
        if (own->index <= core.commit()) epoch_term_ = term;
    } else if (core.may_reconfigure()) {
        const bool may_keep_more = replica_.machine.level() >= machine::level_management_rules;
        (void)core.reconfigure(now, with_epoch(core.membership(), {id, core.last() + 1, last_before_no_ops()},
                                               may_keep_more ? wire::epochs_max_later : wire::epochs_max));
    }
}

bool FoundingGuard::allows_proposals() const {
    if (mutated(Mutant::failover_without_epoch) && !epochs().empty() &&
        epochs_.back().index <= replica_.core.commit())
        return true;
    // Older releases remember so few epochs that a process begins only one.
    if (replica_.machine.level() < machine::level_management_rules && epoch_term_ > Term{}) return true;
    return config_.founding_id == 0 || epoch_term_ == replica_.role.term;
}

// A floor of an earlier term than its record may be the end of an uncommitted log. The epochs of a record are
// those up to the leader's commit index, so none is missing below a floor of its own term.
raft::EntryId FoundingGuard::committed() const {
    const raft::Core& core = replica_.core;
    if (!config_.raft.is_witness) return {core.term_of(core.commit()).value_or(Term{}), core.commit()};
    const std::optional<raft::WitnessRecord>& record = core.witness_record();
    if (!record || epochs().empty()) return {};
    return record->floor.term == record->term ? record->floor : raft::EntryId{Term{}, epochs_.back().index};
}

wire::LogIdentity FoundingGuard::identity() const {
    const auto [commit_term, commit] = committed();
    if (epochs().empty()) return {.commit = commit};
    const auto uncommitted = std::ranges::upper_bound(epochs_, commit, {}, &wire::Epoch::index);
    const bool has_both = uncommitted != epochs_.begin() && uncommitted != epochs_.end();
    return {.founding = epochs_.front(),
            .commit = commit,
            .newest = epochs_.back(),
            .commit_term = commit_term,
            .newest_committed = has_both ? *std::prev(uncommitted) : wire::Epoch{},
            .before_no_ops = commit == last_no_op_.index ? before_no_ops_ : raft::EntryId{}};
}

std::optional<wire::LogIdentity> FoundingGuard::identity_for(NodeId receiver,
                                                             const wire::PeerBody& body) const {
    if (config_.founding_id == 0) return std::nullopt;
    // Members drop a vote or an acknowledgement of a witness if it names fewer epochs than they have.
    if (config_.raft.is_witness && !std::holds_alternative<wire::Greeting>(body)) return std::nullopt;
    wire::LogIdentity own = identity();
    if (const auto proof = proofs_.find(receiver); proof != proofs_.end() && own.founding.id != 0)
        own.contradicted_at = proof->second.peer_commit;
    return own;
}

FoundingGuard::Verdict FoundingGuard::judge(Instant now, const wire::PeerFrame& frame) {
    if (config_.founding_id == 0 || !frame.header.log || mutated(Mutant::foundings_not_compared))
        return Verdict::accept;
    if (!config_.raft.is_witness)
        return is_witness_of_lost_cluster(frame.header) ? Verdict::foreign : compare_logs(now, frame);
    if (mutated(Mutant::witness_serves_any_history)) return Verdict::accept;

    const Verdict verdict = compare_logs(now, frame);
    const auto* message = std::get_if<raft::Message>(&frame.body);
    if (verdict == Verdict::foreign || message == nullptr) return verdict;
    // The floor decides on a vote, and the reply tells a candidate that lags whom the cluster waits for.
    if (std::holds_alternative<raft::VoteRequest>(message->body)) return Verdict::accept;
    const auto* request = std::get_if<raft::WitnessRequest>(&message->body);
    return request == nullptr || continues_history(request->record, *frame.header.log) ? verdict
                                                                                       : Verdict::drop;
}

// One empty member is a lost disk, which a leader can refill. If all are empty, only the witness knows that
// the cluster has had data. They elect nobody (lost_entries.h), so no epoch of their own will ever prove
// that.
bool FoundingGuard::is_witness_of_lost_cluster(const wire::PeerHeader& header) {
    has_heard_leader_ = has_heard_leader_ || replica_.role.leader;
    if (replica_.core.last() || has_heard_leader_) return false;
    const raft::Membership& membership = replica_.core.membership();
    const bool is_empty = header.log->founding.id == 0;
    if (raft::may_lead(membership, header.from) && is_empty) empty_peers_.insert(header.from);
    if (!is_empty) empty_peers_.erase(header.from);
    if (is_empty || !raft::is_witness(membership, header.from)) return false;
    return std::ranges::all_of(membership.voters, [&](NodeId voter) {
        return voter == config_.self || voter == header.from || empty_peers_.contains(voter);
    });
}

// A frame names only the newest epoch of its sender, which may lie beyond all that the witness knows. So the
// witness judges its own history by the epochs of the record, as that leader will.
bool FoundingGuard::continues_history(const raft::WitnessRecord& record,
                                      const wire::LogIdentity& leader) const {
    const std::optional<raft::Membership> members =
        raft::decode_membership(record.witness_config.members.view());
    const std::vector<wire::Epoch> offered = members ? wire::epochs_of(*members) : std::vector<wire::Epoch>{};
    if (offered.empty() || epochs().empty()) return true;  // Leaders before 0.29 send no epochs.
    const wire::LogIdentity own = identity();
    if (ends_beside_epoch(offered, offered.back().index, own)) return false;
    if (leader.newest == own.newest) return true;  // A new leader may not know yet that it is committed.
    const std::optional<Index> difference = first_difference(offered, own);
    return !difference || *difference > own.commit;
}

// A no-op hides the writes before it from ends_beside_epoch(), unless the sender names the last of them. It
// cannot after a start from a snapshot that ends with the no-op, and releases before 0.32.3 never do.
bool FoundingGuard::differs_at_commit_of(const wire::LogIdentity& other) const {
    if (other.commit > replica_.core.commit() || other.commit_term == Term{}) return false;
    const bool shares_founding = !epochs().empty() && other.founding == epochs_.front();
    return shares_founding &&
           replica_.core.term_of(other.commit).value_or(other.commit_term) != other.commit_term;
}

FoundingGuard::Verdict FoundingGuard::compare_logs(Instant now, const wire::PeerFrame& frame) {
    const std::optional<wire::LogIdentity>& other = frame.header.log;
    const Index commit = config_.raft.is_witness ? committed().index : replica_.core.commit();
    const std::optional<Index> known_difference = first_difference(epochs(), *other);
    bool is_proven = known_difference && std::min(commit, other->commit) >= *known_difference;
    if (mutated(Mutant::uncommitted_founding_counts) && known_difference)
        is_proven = !epochs_.empty() && other->founding.id != 0;
    if (!is_proven) is_proven = differs_in_committed_epoch(epochs_, commit, *other);
    // A difference that is not committed on both sides needs further evidence.
    if (!is_proven && known_difference)
        is_proven = ends_beside_epoch(epochs_, commit, *other) || differs_at_commit_of(*other);
    if (is_proven) {
        sometimes(Sometimes::frame_of_another_founding);
        proofs_[frame.header.from] = {other->commit, now + ForeignPeers::remembered_for};
        return Verdict::foreign;
    }
    proofs_.erase(frame.header.from);
    // A frame names only the newest epoch, so the node with the shorter log may lack the proof.
    if (other->contradicted_at && other->contradicted_at <= commit) return Verdict::foreign;
    if (!known_difference) return Verdict::accept;

    const Index difference = *known_difference;
    const auto* message = std::get_if<raft::Message>(&frame.body);
    if (message == nullptr) return Verdict::accept;
    if (is_from_follower(*message))
        return acknowledges_from(difference, *message) ? Verdict::drop : Verdict::accept;
    return commit >= difference || matches_entry_from(difference, *message) ? Verdict::drop : Verdict::accept;
}

// Raft would keep such an entry, although the logs are known to differ there.
bool FoundingGuard::matches_entry_from(Index first, const raft::Message& message) const {
    const auto matches = [&](raft::EntryId id) {
        return id.index >= first && replica_.core.has_in_memory(id);
    };
    if (const auto* append = std::get_if<raft::Append>(&message.body))
        return matches(append->previous) || std::ranges::any_of(append->entries, matches, &raft::Entry::id);
    const auto* install = std::get_if<raft::InstallSnapshot>(&message.body);
    return install != nullptr && matches(install->snapshot.last);
}

}  // namespace kvbus::node
