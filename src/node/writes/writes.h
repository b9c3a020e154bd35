// Handles a write from its admission to its reply. It waits in a fair queue while the window is full,
// or a member needs the link to catch up (dispatch.cc). Then a leader proposes the write (proposals.h), and
// other members forward it (forwarding.h). A leader also proposes its own entries for cluster time, leases,
// the level and keys. Commands are opaque here, except for the cases in serve(). Owned by the loop thread.
//
// Invariant: an admitted write is answered once, and is refused only when no copy of it can be applied.
#pragma once

#include <string_view>
#include <utility>

#include "base/queues/backlog_limit.h"
#include "base/queues/fair_queue.h"
#include "base/queues/overload_log.h"
#include "node/auth/gate.h"
#include "node/health/full_disk.h"
#include "node/leases/clock_notices.h"
#include "node/leases/delegated_leases.h"
#include "node/leases/shortest_ttl.h"
#include "node/reads/reads.h"
#include "node/replication/catch_up_pace.h"
#include "node/writes/cancellations.h"
#include "node/writes/cluster_clock.h"
#include "node/writes/duplicate_filter.h"
#include "node/writes/forwarding.h"
#include "node/writes/leader_clock.h"
#include "node/writes/proposals.h"
#include "node/writes/write_window.h"

namespace kvbus::node {

class Writes {
  public:
    Writes(const Config& config, Replica& replica, const Members& members, const Alarms& alarms,
           FullDisk& full_disk, Reads& reads, Gate& gate, Audit& audit, Peers& peers, Answers& answers,
           ClusterClock& clock, DelegatedLeases& delegated_leases, CatchUpPace& pace, OverloadLog& overload)
        : config_(config),
          replica_(replica),
          members_(members),
          alarms_(alarms),
          full_disk_(full_disk),
          reads_(reads),
          gate_(gate),
          audit_(audit),
          peers_(peers),
          answers_(answers),
          clock_(clock),
          delegated_leases_(delegated_leases),
          pace_(pace),
          overload_(overload) {}

    void serve(Instant now, Requester&& requester, Instant deadline, machine::Command& command);
    void record(Instant now, const machine::UseToken& token);
    void cancel(const Route& route, std::uint64_t request) { cancellations_.add(route, request); }
    [[nodiscard]] const Cancellations& cancellations() const { return cancellations_; }

    void on_greeting(Instant now, NodeId from, const wire::Greeting& greeting) {
        if (from == replica_.role.leader) leader_clock_.on_greeting(now, greeting);
    }
    void on_forward(Instant now, NodeId from, wire::Forward& forward);
    void on_forward_reply(Instant now, const wire::ForwardReply& reply);
    void on_clock_notice(const wire::ClockNotice& notice) { clock_notices_.heard(notice); }

    void drop_unwanted(Instant now);  // Call it in each iteration, before submit().
    void submit(Instant now);         // Proposes or forwards the writes of this iteration.
    // Applies a committed entry to the replica and answers its writes. Returns the number of its commands.
    std::size_t apply(Instant now, const raft::Entry& entry);
    void answer_forwarded(Instant now);  // Call it in each iteration, after applying the entries.
    void expire(Instant now);
    void extend_clock(Instant now);  // Call it in each iteration, after applying the entries.

    void on_new_settings(Instant now) { proposals_.limit_history(config_.machine.history, clock_.at(now)); }
    void limit_memory(Instant now, const machine::MemoryLimits& limits) {
        proposals_.limit_memory(limits, clock_.at(now));
    }
    void stopped_leading();
    void leader_changed();
    void began_leading(Instant now);

    [[nodiscard]] WriteCredit credit(Instant now) const;
    [[nodiscard]] std::uint64_t proposed() const { return proposed_; }
    [[nodiscard]] std::size_t queued() const { return queue_.size(); }
    [[nodiscard]] bool any_pending() const {
        return !proposals_.empty() || !forwarding_.empty() || !queue_.empty();
    }
    // A queued write, or the leader's own next entry, is due at this time.
    [[nodiscard]] Instant deadline(Instant now) const;

  private:
    [[nodiscard]] std::optional<Error> refusal_by_level(Instant now, const Requester& requester,
                                                        const machine::Change& change) const;
    [[nodiscard]] LeaseId draw_lease(Instant now);
    [[nodiscard]] bool renew_in_memory(Instant now, Requester& requester, Instant deadline,
                                       const machine::Command& command);

    // dispatch.cc
    void admit(Instant now, const machine::Command& command, PendingWrite&& write);
    [[nodiscard]] std::uint64_t cost_in_flight() const { return proposals_.cost() + forwarding_.cost(); }
    [[nodiscard]] bool fits_window(Instant now) const;
    [[nodiscard]] bool may_dispatch(Instant now) const {
        return fits_window(now) && pace_.next_write() <= now;
    }
    void dispatch_queued(Instant now);
    void dispatch(Instant now, const machine::Command& command, PendingWrite&& write);
    void propose_once(Instant now, const machine::Command& command, PendingWrite&& write);
    void note_completed(Instant now, const PendingWrite& write) {
        if (write.dispatched != never)
            window_.note_completed(now, write.cost(), write.dispatched, write.was_unloaded);
    }
    [[nodiscard]] Instant earliest_feasible_deadline(Instant now) const;
    void shed(Instant now);
    void refuse_due_by(Instant time);
    void refuse_as_late(const PendingWrite& write);

    void announce_if_large(const wire::Forward& forward);
    void propose(Instant now);
    void suspend_all_pacing(Instant now);
    void propose_own(Instant now, machine::Change change);
    void raise_level(Instant now);
    void propose_keys(Instant now);
    [[nodiscard]] bool is_settled() const;
    [[nodiscard]] bool times_expiries() const;
    [[nodiscard]] Instant clock_limit(Instant now) const;
    [[nodiscard]] bool postpones_own_entries() const;
    [[nodiscard]] Instant time_deadline() const;
    [[nodiscard]] Instant expiry_deadline() const;
    [[nodiscard]] Instant release_deadline() const;
    void answer_applied(const PendingWrite& write, const machine::Command& command,
                        const machine::Outcome& outcome);
    void answer_or_wait(const PendingWrite& write, const machine::Outcome& outcome,
                        std::string_view explanation);
    void refuse_unproposed(const PendingWrite& write, const Error& why);

    const Config& config_;
    Replica& replica_;
    const Members& members_;
    const Alarms& alarms_;
    FullDisk& full_disk_;
    Reads& reads_;
    Gate& gate_;
    Audit& audit_;
    Peers& peers_;
    Answers& answers_;
    ClusterClock& clock_;
    DelegatedLeases& delegated_leases_;
    CatchUpPace& pace_;
    OverloadLog& overload_;

    FairQueue<QueuedWrite> queue_;
    BacklogLimit backlog_limit_;
    Instant next_shedding_{};
    Instant first_queued_deadline_ = never;  // No write in the queue has an earlier one.
    WriteWindow window_{config_.raft.election_timeout_min, config_.write_window_bytes_min};
    Cancellations cancellations_;
    bool has_new_leader_ = false;  // since the last drop_unwanted()
    LeaderClock leader_clock_;
    Proposals proposals_{config_.machine.history, config_.write_batch_wait_max};
    Forwarding forwarding_{config_.session, config_.machine.unanswered_max};
    DuplicateFilter duplicates_{config_.machine.session_idle_max};
    Term led_term_;  // The last one that this process has led. duplicates_ has its copies.
    ClockNotices clock_notices_{config_, replica_, peers_};
    ShortestTtl shortest_ttl_;
    Instant next_clock_tick_{};
    Instant uncommitted_since_ = never;  // Proposals have waited since then, and none was applied.
    Term clock_term_;  // The last term in which this leader has applied all earlier entries.
    std::pair<Term, machine::Level> level_proposed_;
    std::uint64_t history_bytes_tried_ = 0;  // The history had this size at the last entry to release it.
    std::uint64_t leases_drawn_ = 0;
    std::uint64_t proposed_ = 0;
};

}  // namespace kvbus::node
