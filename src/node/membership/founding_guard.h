// Keeps this log apart from logs with other epochs (wire/founding/founding.h). Raft assumes that equal terms
// and indexes mean equal entries, which fails if a majority loses or rolls back its data. Loop thread.
//
// Invariant: after a start of the cluster, a leader proposes no write before it has committed a new epoch. An
// epoch that may still be replaced therefore has no write behind it, and nodes of one history never judge
// each other foreign.
#pragma once

#include "node/node.h"
#include "node/replica.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class FoundingGuard {
  public:
    FoundingGuard(const Config& config, Replica& replica) : config_(config), replica_(replica) {}

    // A leader begins an epoch, unless the newest one is current.
    void turn(Instant now);
    [[nodiscard]] bool allows_proposals() const;

    [[nodiscard]] std::optional<wire::LogIdentity> identity() const;

    enum class Verdict : std::uint8_t {
        accept,
        drop,     // The sender is either deposed or foreign, and must not change this log.
        foreign,  // Both nodes have committed entries that contradict each other.
    };
    [[nodiscard]] Verdict judge(const wire::PeerFrame& frame);

  private:
    [[nodiscard]] const std::vector<wire::Epoch>& epochs() const;
    [[nodiscard]] bool matches_entry_from(Index first, const raft::Message& message) const;

    const Config& config_;
    Replica& replica_;
    bool is_current_ = false;  // See wire::LogIdentity.
    mutable Blob directory_;   // epochs_ caches the decoded form of these bytes.
    mutable std::vector<wire::Epoch> epochs_;
};

}  // namespace kvbus::node
