// Entries record cluster time only occasionally. While an expiry is pending, the leader also sends the time
// to its followers, so that a successor loses almost none of it. Owned by the loop thread.
#pragma once

#include <utility>

#include "base/sometimes.h"
#include "node/peers.h"
#include "node/replica.h"
#include "raft/membership.h"

namespace kvbus::node {

class ClockNotices {
  public:
    ClockNotices(const Config& config, const Replica& replica, Peers& peers)
        : config_(config), replica_(replica), peers_(peers) {}

    // The leader must have applied all entries of earlier terms.
    void send_when_due(Instant now, machine::ClusterTime time) {
        const machine::Machine& machine = replica_.machine;
        if (now < due_ || machine.level() < machine::level_delegated_leases) return;
        due_ = now + heartbeats_per_notice * config_.raft.heartbeat_interval;
        if (machine.next_expiry() == machine::ClusterTime::max()) return;
        for (const NodeId voter : replica_.core.membership().voters)
            if (voter != config_.self && !raft::is_witness(replica_.core.membership(), voter))
                peers_.send(voter, wire::ClockNotice{replica_.role.term, time});
    }

    void heard(const wire::ClockNotice& notice) {
        if (std::pair(notice.term, notice.time) > std::pair(latest_.term, latest_.time)) latest_ = notice;
    }

    // Returns the time at which a new leader's clock starts. Only a notice of the previous term counts: a
    // leader in between may have started from an earlier time, and its leases would expire early.
    [[nodiscard]] machine::ClusterTime start_time() const {
        const bool is_of_predecessor = latest_.term.value + 1 == replica_.role.term.value;
        if (!is_of_predecessor || latest_.time <= replica_.machine.time()) return replica_.machine.time();
        sometimes(Sometimes::clock_continued_from_notice);
        return latest_.time;
    }

  private:
    static constexpr int heartbeats_per_notice = 4;

    const Config& config_;
    const Replica& replica_;
    Peers& peers_;
    Instant due_{};
    wire::ClockNotice latest_;
};

}  // namespace kvbus::node
