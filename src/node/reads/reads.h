// Requests that are answered from this node's map: reads, watches (watches.h), and the wait for a lock
// (lock_queues.h). Owned by the loop thread.
//
// The linearizable reads of a turn are granted together by one ReadIndex (thesis 6.4), and answered once the
// map has reached the granted index.
//
// A *scan* is a read that may visit many keys. A turn begins no further scan once it has spent its budget for
// them. The others wait in a backlog, which writes and reads of single keys pass. A large range is read in
// parts (range_reads.h).
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "node/auth/logins.h"
#include "node/health/alarms.h"
#include "node/leases/lease_times.h"
#include "node/reads/lock_queues.h"
#include "node/reads/range_reads.h"
#include "node/reads/watches.h"
#include "node/replica.h"
#include "node/snapshots/snapshots.h"
#include "wire/owned_command.h"

namespace kvbus::node {

class Reads {
  public:
    using Txn = std::shared_ptr<const wire::OwnedCommand>;  // that changes nothing
    struct Renewal {  // of a delegated lease, made by this node as the leader of `term`
        Term term;
        Revision revision;
        machine::LeaseAnswer answer;
    };
    struct TimedLeaseStatus {
        wire::LeaseStatusRequest request;
        std::chrono::milliseconds left;  // as the leader has told
    };
    using Query = std::variant<wire::RangeRequest, wire::LeaseStatusRequest, wire::LeasesRequest,
                               wire::WatchRequest, wire::SnapshotRequest, wire::AuthRequest,
                               wire::LoginRequest, wire::UsageRequest, Txn, Renewal, TimedLeaseStatus>;

    Reads(const Config& config, Replica& replica, const Alarms& alarms, Snapshots& snapshots, Logins& logins,
          LeaseTimes& lease_times, Answers& answers, wire::NodeStatus& counters);

    void serve_read(Asker asker, Instant deadline, const Query& query);
    void serve_txn(Asker asker, Instant deadline, const machine::Command& txn);
    void serve_watch(Asker asker, Instant deadline, const wire::WatchRequest& request);
    void serve_snapshot(Asker asker, Instant deadline, const wire::SnapshotRequest& request);
    void serve_hold(Instant now, const Asker& asker, const wire::HoldWatchesRequest& request);
    void serve_renewal(Asker asker, Instant deadline, const Renewal& renewal);
    void on_lease_time(const wire::LeaseTimeReply& reply);

    void submit(Instant now);  // asks the core for a ReadIndex, for each group that needs one
    void granted(const raft::ReadGrant& grant);
    void leader_changed();
    void answer(Instant now);          // at the end of a turn
    void answer_granted(Instant now);  // in its place: no work that earlier turns have left, and no watches
    void expire(Instant now);          // also has an overdue ReadIndex asked for again

    // Passes the map's new changes to watches and lock queues. After each command: the next may compact them.
    void notify();
    void on_map_replaced();
    void on_values_moved() { ranges_.on_map_replaced(); }
    [[nodiscard]] bool holds_records() const { return !ranges_.empty(); }  // of the machine, between turns

    void refuse_waiting_for_changes(const Error& why);  // watches, lock requests and reads in parts
    void refuse_waiting_for_entries(const Error& why);  // those, and reads granted beyond the end of the log

    // Whether the map has reached the commit index as of the first contact with a leader.
    [[nodiscard]] bool has_caught_up() const { return has_caught_up_; }
    // Whether a linearizable read has waited for longer than an election takes.
    [[nodiscard]] bool is_stalled() const { return now_ > probe_overdue_at_; }
    [[nodiscard]] bool any_pending() const {
        return !groups_.empty() || !gathering_.empty() || !backlog_.empty() || !lease_times_.empty();
    }
    [[nodiscard]] Instant deadline() const {
        return backlog_.empty() && ranges_.empty() ? std::min(watches_.deadline(), lock_queues_.deadline())
                                                   : at_once;
    }
    [[nodiscard]] const Watches& watches() const { return watches_; }
    [[nodiscard]] const LockQueues& lock_queues() const { return lock_queues_; }
    [[nodiscard]] LockQueues& lock_queues() { return lock_queues_; }

  private:
    struct Pending {
        Asker asker;
        Instant deadline;
        Query query;            // its views are valid only after Group::restore_views()
        std::size_t bytes = 0;  // with which it was admitted
        std::uint32_t key_bytes = 0, range_end_bytes = 0;
    };
    struct Group {         // of reads that share one ReadIndex
        std::string keys;  // and range ends, back to back: no read allocates
        std::vector<Pending> reads;
        raft::ReadId id;             // of the first request; its grant, or any later one, counts
        std::optional<Index> index;  // once granted
        Instant asked = never;       // last; never: to be asked at once
        bool is_probe = false;       // asked by the node itself, to learn whether it has caught up

        void add(Pending&& read);
        void restore_views();
        [[nodiscard]] bool empty() const { return reads.empty() && !is_probe; }
    };
    [[nodiscard]] bool is_ready(const Group& group) const;
    void answer_ready_groups();
    void answer_group(Group& group);
    [[nodiscard]] bool must_wait(const Query& query) const;
    [[nodiscard]] bool may_scan() const;
    void answer_backlog();
    void answer_pending(const Pending& read);
    void answer_read(const Asker& asker, Instant deadline, const Query& query);
    [[nodiscard]] Result<void> check_permission(CredentialId by, const Query& query) const;
    void answer_txn(const Asker& asker, const machine::Txn& txn);
    void answer_renewal(const Asker& asker, const Renewal& renewal);
    void answer_lease_status(const Asker& asker, Instant deadline, const wire::LeaseStatusRequest& request,
                             std::optional<std::chrono::milliseconds> left_at_leader);
    void answer_leases(const Asker& asker);
    void answer_usage(const Asker& asker, const wire::UsageRequest& request);
    void begin_watch(const Asker& asker, Instant deadline, const wire::WatchRequest& watch);
    void lose_changes(Revision first);

    const Config& config_;
    Replica& replica_;
    const Alarms& alarms_;
    Snapshots& snapshots_;
    Logins& logins_;
    LeaseTimes& lease_times_;
    Answers& answers_;
    wire::NodeStatus& counters_;

    Group gathering_;
    std::size_t gathered_last_ = 0;  // reads; the next group is likely as large
    std::deque<Group> groups_;
    std::deque<Group> backlog_;        // one scan each
    std::uint64_t scan_cost_ = 0;      // in this turn, in keys
    Instant now_{};                    // of this turn
    std::uint64_t auth_revision_ = 0;  // at which the requests that wait were last checked
    Instant next_probe_ = at_once;     // never while one waits
    Instant probe_overdue_at_ = never;
    bool has_caught_up_ = false;
    TimeLeft time_left_;
    RangeReads ranges_;
    Watches watches_;
    LockQueues lock_queues_;
    Revision notified_through_ = replica_.machine.revision();
};

}  // namespace kvbus::node
