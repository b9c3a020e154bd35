// The deadlines of delegated leases, which only the leader knows (README.md, "Leases"). Empty at any other
// node. Owned by the loop thread.
//
// Invariant: a lease is either renewable or on its way to a checkpoint. The checkpoint carries the latest
// deadline that any renewal has given.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "machine/machine.h"
#include "node/writes/cluster_clock.h"

namespace kvbus::node {

class DelegatedLeases {
  public:
    DelegatedLeases(const machine::Machine& machine, const ClusterClock& clock)
        : machine_(machine), clock_(clock) {}

    // Call it once all entries of earlier terms are applied. An earlier leader may just have renewed any
    // delegated lease, so each gets a full TTL. The checkpoints keep later leaders from extending it again.
    void take_over(Instant now);
    void clear();
    // Call it for each command that is applied between take_over() and clear().
    void applied(const machine::Change& change);

    // Returns the lease's TTL, or nothing if the keep-alive has to go through the log.
    [[nodiscard]] std::optional<std::chrono::milliseconds> renew(Instant now, LeaseId lease);
    [[nodiscard]] std::optional<std::chrono::milliseconds> time_left(Instant now, LeaseId lease) const;

    // Returns the checkpoints to propose: those of take_over(), and those of expired leases.
    [[nodiscard]] std::vector<machine::LeaseCheckpoint> take_checkpoints(Instant now);
    // Call it when no checkpoint is in flight, because a full disk drops proposals.
    void repeat_checkpoints();

    [[nodiscard]] bool empty() const { return renewable_.empty() && checkpointing_.empty(); }
    [[nodiscard]] Instant deadline() const;

  private:
    void extend(LeaseId lease, machine::ClusterTime deadline);
    void forget(LeaseId lease);

    const machine::Machine& machine_;
    const ClusterClock& clock_;
    std::map<LeaseId, machine::ClusterTime> renewable_;
    std::set<std::pair<machine::ClusterTime, LeaseId>> by_deadline_;  // Indexes renewable_.
    std::map<LeaseId, machine::ClusterTime> checkpointing_;
    bool has_unproposed_ = false;  // All of checkpointing_ has to be proposed.
};

}  // namespace kvbus::node
