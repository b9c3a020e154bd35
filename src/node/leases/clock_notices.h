// Entries record cluster time only now and then. While something is to expire, the leader also tells its
// followers the time, so that a successor loses next to none of it. Owned by the loop thread.
#pragma once

#include <utility>

#include "base/sometimes.h"
#include "node/peers.h"
#include "node/replica.h"

namespace kvbus::node {

class ClockNotices {
  public:
    ClockNotices(const Config& config, const Replica& replica, Peers& peers)
        : config_(config), replica_(replica), peers_(peers) {}

    // In each turn of a leader that has applied all entries of earlier leaders.
    void send_when_due(Instant now, machine::ClusterTime time) {
        const machine::Machine& machine = replica_.machine;
        if (now < due_ || machine.level() < machine::level_delegated_leases) return;
        due_ = now + heartbeats_per_notice * config_.raft.heartbeat_interval;
        if (machine.next_expiry() == machine::ClusterTime::max()) return;
        for (const NodeId voter : replica_.core.membership().voters)
            if (voter != config_.self) peers_.send(voter, wire::ClockNotice{replica_.role.term, time});
    }

    void heard(const wire::ClockNotice& notice) {
        if (std::pair(notice.term, notice.time) > std::pair(latest_.term, latest_.time)) latest_ = notice;
    }

    // Where the clock of this new leader starts. A leader in between may have started from an earlier time,
    // and the leases that it granted would end early.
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
