// Requests to watch. Those that are caught up wait until a change comes that they want, or their time is
// over. Those that are behind share a scan of the history. Each stage of a turn has a budget of its own, so
// none starves another, and the rest of its work waits for the next turn. Owned by the loop thread.
//
// Always true: a request that is caught up has seen all changes that were applied; every request is answered
// once, with the position from which to ask on.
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
#include "node/reads/watch_holds.h"
#include "node/reads/watch_set.h"
#include "wire/client_frames.h"

namespace kvbus::node {

class Watches {
  public:
    struct Limits {
        std::uint64_t requests = 0;
        std::uint64_t bytes = 0;  // of their keys
        WatchPace pace{};
    };
    explicit Watches(const Limits& limits);

    // Whether the map is not as far as the position that is asked for.
    [[nodiscard]] static bool is_ahead(const wire::WatchRequest& request, Revision revision);

    [[nodiscard]] bool has_room(const Asker& asker, const wire::WatchRequest& request);
    // The position must not be ahead of the map. False when there are too many already.
    [[nodiscard]] bool add(Asker asker, Instant deadline, const wire::WatchRequest& request);

    // Begins or renews the hold of a route. False: the watches that it held so far are about to be answered.
    [[nodiscard]] bool hold(Instant now, const Route& route, const machine::Machine& machine);
    void end_hold(const Route& route) { holds_.end(route); }

    // A change was applied, with so many before it in its revision.
    void on_change(const machine::Event& event, std::uint64_t index);
    // The same for a large removal. The watches that it concerns read its events from the history.
    void on_gap(const machine::Gap& gap, std::uint64_t index);
    // Changes were applied and are compacted already, those of revision `first` among them.
    void lost_changes(Revision first);

    // Permissions have changed, and the map is at this revision. Each request is checked when it arrives and
    // before it is answered, so those that wait arrive again.
    void check_again(Revision revision) { lost_changes(WatchPosition::after(revision).revision); }
    // The map is not to be believed any more.
    void refuse_all(const Error& error, Answers& answers);

    // At the end of a turn, when on_change() has seen all changes: answers the requests that have an event or
    // are out of time, and serves those that are behind, as far as the budgets allow.
    void answer(Instant now, const machine::Machine& machine, Answers& answers);

    // Answers a request that names no position with the one after `revision`.
    void begin_after(Revision revision, const Asker& asker, Answers& answers);
    static void refuse_as_compacted(const Asker& asker, Revision from, Revision compacted, Answers& answers);
    // No watch needs an earlier event, whether it is at this node or about to move here.
    [[nodiscard]] WatchPosition oldest_needed() const {
        return std::min(oldest_needed_, oldest_for_failover_);
    }
    // When answer() has something to do, though nothing was applied.
    [[nodiscard]] Instant deadline() const;
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool anyone_waits() const { return !caught_up_.empty(); }

  private:
    void fall_behind(WatchGroups taken);
    void fall_behind(std::span<const WatchSet::Group> groups, WatchPosition position);
    void sort_arrivals(const machine::Machine& machine, Answers& answers);
    [[nodiscard]] static bool refuse_unless_allowed(const WatchGroup& group, const Asker& asker,
                                                    const machine::Machine& machine, Answers& answers);
    void forget(const WatchGroup& group, const Asker& asker);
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
    std::uint64_t bytes_ = 0;  // of the keys of all

    WatchGroups arrivals_;  // first come, first served
    WatchSet caught_up_;
    WatchOutbox outbox_;               // of groups that were caught up
    WatchBudget on_change_budget_{0};  // renewed at the end of each turn
    // Under steady writes a client is a little behind whenever it asks again. It must not wait for a long
    // scan.
    HistoryScan recent_{limits_.pace};
    HistoryScan distant_{limits_.pace};
    AwaitedWatches awaited_;
    FailoverWindow failover_window_;
    WatchPosition oldest_for_failover_;
    LeaderLoss leader_loss_;
    WatchHolds holds_;
    Instant next_hold_check_{};
    std::size_t groups_to_check_ = 0;  // for orphans
    WatchPosition oldest_needed_ = WatchPosition::none();
    Revision last_turn_;  // the map's revision then
};

}  // namespace kvbus::node
