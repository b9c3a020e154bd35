// The deadlines of delegated leases, which only the leader knows (README.md, "Leases"). Empty at any other
// node. Owned by the loop thread.
//
// Always true: a lease is either renewable or on its way to a checkpoint. The checkpoint carries the latest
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

    // This node has applied all entries of earlier leaders. Those leaders may have renewed any delegated
    // lease just before the election, so each gets a full TTL. The checkpoints keep later leaders from adding
    // to it.
    void take_over(Instant now);
    void clear();
    // For each command that is applied between take_over() and clear().
    void applied(const machine::Change& change);

    // Returns the lease's TTL, or nothing if the keep-alive has to go through the log.
    [[nodiscard]] std::optional<std::chrono::milliseconds> renew(Instant now, LeaseId lease);
    [[nodiscard]] std::optional<std::chrono::milliseconds> time_left(Instant now, LeaseId lease) const;

    // To be proposed: those of take_over(), and those of leases that nobody has renewed in time.
    [[nodiscard]] std::vector<machine::LeaseCheckpoint> take_checkpoints(Instant now);
    // None that was taken is in flight any more. A full disk drops proposals.
    void repeat_checkpoints();

    [[nodiscard]] bool empty() const { return renewable_.empty() && checkpointing_.empty(); }
    [[nodiscard]] Instant deadline() const;  // when take_checkpoints() has one

  private:
    void extend(LeaseId lease, machine::ClusterTime deadline);
    void forget(LeaseId lease);

    const machine::Machine& machine_;
    const ClusterClock& clock_;
    std::map<LeaseId, machine::ClusterTime> renewable_;
    std::set<std::pair<machine::ClusterTime, LeaseId>> by_deadline_;  // the renewable ones
    std::map<LeaseId, machine::ClusterTime> checkpointing_;
    bool has_unproposed_ = false;  // all of checkpointing_
};

}  // namespace kvbus::node
