// Serves watch requests, which are long polls. Owned by the loop thread.
//
// A new request waits in arrivals_. If its cursor is current, it moves to caught_up_ until an event matches
// or it times out. Otherwise it joins a scan of the history. Complete replies wait in an outbox. Each of
// these stages has its own budget in every iteration, so that no stage starves another.
//
// Invariant: a request in caught_up_ has seen all applied changes. Every request is answered exactly once,
// with the cursor from which to resume.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "machine/machine.h"
#include "node/answers.h"
#include "node/pending.h"
#include "node/reads/awaited_watches.h"
#include "node/reads/history_scan.h"
#include "node/reads/watch_failover.h"
#include "node/reads/watch_keep_alive.h"
#include "node/reads/watch_set.h"
#include "wire/client_frames.h"

namespace kvbus::node {

class Watches {
  public:
    struct Limits {
        std::uint64_t requests = 0;
        std::uint64_t bytes = 0;  // Bounds the keys and range ends of all requests.
        WatchPace pace{};
    };
    explicit Watches(const Limits& limits);

    [[nodiscard]] static bool is_ahead(const wire::WatchRequest& request, Revision revision);

    [[nodiscard]] bool can_admit(const Requester& requester, const wire::WatchRequest& request);
    // The request must not be ahead of the state machine. Returns false if a limit is reached.
    [[nodiscard]] bool add(Requester requester, Instant deadline, const wire::WatchRequest& request);

    // Begins or renews a hold (watch_keep_alive.h). Returns false if the watches held so far will be
    // answered.
    [[nodiscard]] bool hold(Instant now, const Route& route, const machine::Machine& machine);
    void end_hold(const Route& route) { keep_alive_.end(route); }

    // `index` is the offset of the event within its revision.
    void on_change(const machine::Event& event, std::uint64_t index);
    // A gap stands for a large delete. The affected watches read its events from the history.
    void on_gap(const machine::Gap& gap, std::uint64_t index);
    // Makes all caught-up requests start again at revision `first`, which also checks their permissions.
    void restart(Revision first);
    void refuse_all(const Error& error, Answers& answers);

    // Runs all stages, at the end of an iteration. Call it after on_change().
    void answer(Instant now, const machine::Machine& machine, Answers& answers);

    // Answers a request without a cursor. The reply has the position after `revision`.
    void begin_after(Revision revision, const Requester& requester, Answers& answers);
    static void refuse_as_compacted(const Requester& requester, Revision from, Revision compacted,
                                    Answers& answers);
    // No watch needs an earlier event, whether it is at this node or about to move here.
    [[nodiscard]] WatchPosition oldest_needed() const {
        return std::min(oldest_needed_, oldest_for_failover_);
    }
    // Whether a watch is reading a revision that takes several replies.
    [[nodiscard]] bool has_split_revision() const { return awaited_.has_split_revision(); }
    [[nodiscard]] Instant deadline() const;
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool has_waiters() const { return !caught_up_.empty(); }

  private:
    void fall_behind(WatchGroups taken);
    void fall_behind(std::span<const WatchSet::Group> groups, WatchPosition position);
    void dispatch_arrivals(const machine::Machine& machine, Answers& answers);
    [[nodiscard]] static bool refuse_unless_allowed(const WatchGroup& group, const Requester& requester,
                                                    const machine::Machine& machine, Answers& answers);
    void forget(const WatchGroup& group, const Requester& requester);
    void serve(Instant now, const machine::Machine& machine, Answers& answers);
    void expire_orphans(Instant now);
    void update_oldest_needed(Instant now, Revision revision);
    void complete_caught_up(Instant now, Revision revision);
    void send(WatchOutbox& outbox, const machine::Machine& machine, Answers& answers);
    [[nodiscard]] WatchBudget budget(std::uint64_t stages = 1) const {
        return WatchBudget(stages * limits_.pace.work_per_stage);
    }

    Limits limits_;
    Shares shares_;
    std::size_t size_ = 0;
    std::uint64_t bytes_ = 0;

    WatchGroups arrivals_;
    WatchSet caught_up_;
    WatchOutbox outbox_;               // Each scan has an outbox of its own.
    WatchBudget on_change_budget_{0};  // Renewed at the end of each iteration.
    // Under steady writes, a watch is slightly behind whenever it resumes, and must not wait for a long scan.
    HistoryScan recent_{limits_.pace};
    HistoryScan distant_{limits_.pace};
    AwaitedWatches awaited_;
    FailoverWindow failover_window_;
    WatchPosition oldest_for_failover_;
    LeaderLoss leader_loss_;
    WatchKeepAlive keep_alive_;
    Instant next_hold_check_{};
    std::size_t groups_to_check_ = 0;  // The search for orphans has this many groups left.
    WatchPosition oldest_needed_ = WatchPosition::none();
    Revision previous_revision_;
};

}  // namespace kvbus::node
