// Keeps this log apart from logs with other epochs (wire/founding.h). Raft assumes that equal terms
// and indexes mean equal entries, which fails if a majority loses or rolls back its data. Loop thread.
//
// Invariant: a leader proposes no write before it has committed an epoch of its own. Histories part only at
// an election, so two that both have new writes differ in their epochs. An epoch that may still be replaced
// has no write behind it, so nodes of one history never judge each other foreign.
//
// A witness has no log. It goes by the committed epochs and the floor of its record, and keeps that evidence
// from a leader of another history (rule 17 of raft/witness.h).
#pragma once

#include <map>
#include <set>

#include "node/node.h"
#include "node/replica.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class FoundingGuard {
  public:
    FoundingGuard(const Config& config, Replica& replica) : config_(config), replica_(replica) {}

    void will_apply(const raft::Entry& entry);
    // Expires proofs, and begins the epoch of a new leader.
    void turn(Instant now);
    void on_peer_lost(NodeId peer) { proofs_.erase(peer); }
    [[nodiscard]] bool allows_proposals() const;

    [[nodiscard]] std::optional<wire::LogIdentity> identity_for(NodeId receiver,
                                                                const wire::PeerBody& body) const;

    enum class Verdict : std::uint8_t {
        accept,
        drop,     // The sender is either deposed or foreign, and must not change this log.
        foreign,  // Both nodes have committed entries that contradict each other.
    };
    [[nodiscard]] Verdict judge(Instant now, const wire::PeerFrame& frame);

  private:
    // A proof concerns one process of a peer, so it ends like the alarm. Otherwise it would stop that peer's
    // next process, which may have the right log again and no reason to write to this node.
    struct Proof {
        Index peer_commit;
        Instant expires;
    };

    [[nodiscard]] const std::vector<wire::Epoch>& epochs() const;
    [[nodiscard]] raft::EntryId last_before_no_ops() const;
    [[nodiscard]] raft::EntryId committed() const;  // The term is zero if unknown.
    [[nodiscard]] wire::LogIdentity identity() const;
    [[nodiscard]] Verdict compare_logs(Instant now, const wire::PeerFrame& frame);
    [[nodiscard]] bool differs_at_commit_of(const wire::LogIdentity& other) const;
    [[nodiscard]] bool is_witness_of_lost_cluster(const wire::PeerHeader& header);
    [[nodiscard]] bool continues_history(const raft::WitnessRecord& record,
                                         const wire::LogIdentity& leader) const;
    [[nodiscard]] bool matches_entry_from(Index first, const raft::Message& message) const;

    const Config& config_;
    Replica& replica_;
    raft::EntryId before_no_ops_;  // Only no-ops follow this entry, up to the next one.
    raft::EntryId last_no_op_;
    Term epoch_term_;                 // The term in which this node, as leader, has committed its epoch.
    std::map<NodeId, Proof> proofs_;  // Peers whose last frame proved them foreign.
    std::set<NodeId> empty_peers_;    // Peers whose last frame named no founding, while this node had none.
    bool has_heard_leader_ = false;   // Then the members were not all empty.
    mutable Blob directory_;          // epochs_ caches the decoded form of these bytes.
    mutable std::vector<wire::Epoch> epochs_;
};

}  // namespace kvbus::node
