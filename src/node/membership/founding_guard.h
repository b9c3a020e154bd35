// Keeps the log of this node apart from the logs of other foundings (wire/founding/founding.h). Raft takes
// entries with the same term and index for equal, which holds only within one founding. Loop thread.
//
// Always: a leader proposes no write before the founding is committed. A log whose founding may still be
// replaced therefore has no write behind it, and nodes of one cluster never judge each other foreign.
#pragma once

#include "node/node.h"
#include "node/replica.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class FoundingGuard {
  public:
    FoundingGuard(const Config& config, Replica& replica) : config_(config), replica_(replica) {}

    // A leader appends the founding, if its log has none.
    void turn(Instant now);
    [[nodiscard]] bool allows_proposals() const;

    // For the frames that this node sends.
    [[nodiscard]] std::optional<wire::LogIdentity> identity() const;

    enum class Verdict : std::uint8_t {
        accept,
        drop,     // The sender is either deposed or foreign, and must not change this log.
        foreign,  // Both nodes have committed entries that contradict each other.
    };
    [[nodiscard]] Verdict judge(const wire::PeerFrame& frame) const;

  private:
    [[nodiscard]] const wire::Founding& founding() const;
    [[nodiscard]] bool matches_entry_from(Index first, const raft::Message& message) const;

    const Config& config_;
    Replica& replica_;
    mutable Blob directory_;  // from which founding_ was decoded
    mutable wire::Founding founding_;
};

}  // namespace kvbus::node
