// Serves reads, watches (watches.h) and lock waits (lock_queues.h) from the local state machine. Owned by the
// loop thread.
//
// The linearizable reads of one iteration form a group that shares one ReadIndex (Raft thesis, 6.4):
// gathering_ -> submit() -> groups_ -> granted() -> the index is applied -> answer()
//
// A *scan* is a read that may visit many keys. Once an iteration has spent its budget for scans, further ones
// wait in backlog_, where callers take turns, and writes and point reads overtake them. See range_reads.h for
// large ranges.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "node/auth/logged_restrictions.h"
#include "node/auth/logins.h"
#include "node/health/alarms.h"
#include "node/leases/lease_times.h"
#include "node/offsite/log_reader.h"
#include "node/reads/lock_queues.h"
#include "node/reads/range_reads.h"
#include "node/reads/watches.h"
#include "node/replica.h"
#include "node/snapshots/snapshots.h"
#include "wire/owned_command.h"

namespace kvbus::node {

class Reads {
  public:
    using Txn = std::shared_ptr<const wire::OwnedCommand>;  // The transaction is read-only.
    struct Renewal {  // A keep-alive that this node served from memory as the leader of `term`.
        Term term;
        Revision revision;
        machine::LeaseAnswer answer;
    };
    struct TimedLeaseStatus {
        wire::LeaseStatusRequest request;
        std::chrono::milliseconds left;  // The leader reported this time.
    };
    using Query =
        std::variant<wire::RangeRequest, wire::LeaseStatusRequest, wire::LeasesRequest, wire::WatchRequest,
                     wire::SnapshotRequest, wire::AuthRequest, wire::LoginRequest, wire::UsageRequest,
                     wire::DatabaseRequest, wire::LogRequest, Txn, Renewal, TimedLeaseStatus>;

    Reads(const Config& config, Replica& replica, const Alarms& alarms,
          const LoggedRestrictions& restrictions, Snapshots& snapshots, LogReader& log_reader, Logins& logins,
          LeaseTimes& lease_times, Answers& answers, wire::NodeStatus& counters);

    void serve_read(Requester&& requester, Instant deadline, const Query& query);
    void serve_txn(Requester requester, Instant deadline, const machine::Command& txn);
    void serve_watch(Requester requester, Instant deadline, const wire::WatchRequest& request);
    void serve_snapshot(Requester requester, Instant deadline, const wire::SnapshotRequest& request);
    void serve_hold(Instant now, const Requester& requester, const wire::HoldWatchesRequest& request);
    void serve_renewal(Requester requester, Instant deadline, const Renewal& renewal);
    void on_lease_time(const wire::LeaseTimeReply& reply);

    void submit(Instant now);  // Requests a ReadIndex for each group that needs one.
    void granted(const raft::ReadGrant& grant);
    void leader_changed();
    void answer(Instant now);          // Runs at the end of an iteration.
    void answer_granted(Instant now);  // Replaces answer() while long work is paused.
    void expire(Instant now);          // Also repeats an overdue ReadIndex request.

    // Passes new changes to watches and lock queues. Call it after each command: the next may compact them.
    void notify();
    void on_state_replaced();
    void on_values_moved() { ranges_.invalidate_scans(); }
    [[nodiscard]] bool holds_records() const { return !ranges_.empty(); }

    void refuse_waiting_for_changes(const Error& why);  // Fails watches, lock waits and unfinished ranges.
    // Fails watches, lock waits, and the reads whose ReadIndex is beyond the end of the log.
    void refuse_waiting_for_entries(const Error& why);

    // Whether this node has applied everything that was committed when it first reached a leader.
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
        Requester requester;
        Instant deadline;
        Query query;            // The views are valid only after Group::restore_views().
        std::size_t bytes = 0;  // Admission control has counted this size.
        std::uint32_t key_bytes = 0, range_end_bytes = 0;
    };
    struct Group {
        std::string keys;  // Stores all keys and range ends back to back, so that no read allocates.
        std::vector<Pending> reads;
        raft::ReadId id;             // The grant of this first request, or of any later one, counts.
        std::optional<Index> index;  // Set by the grant.
        Instant asked = never;       // `never` means that a request is due.
        bool is_probe = false;       // The node itself reads, to learn whether it has caught up.

        void add(Pending&& read);
        void restore_views();
        [[nodiscard]] bool empty() const { return reads.empty() && !is_probe; }
    };
    [[nodiscard]] bool is_ready(const Group& group) const;
    void answer_group(Group& group);
    [[nodiscard]] bool must_wait(const Query& query) const;
    [[nodiscard]] bool may_scan() const;
    void postpone(Pending&& scan);
    void answer_backlog();
    void answer_pending(const Pending& read);
    void answer_read(const Requester& requester, Instant deadline, const Query& query);
    [[nodiscard]] Result<void> check_permission(CredentialId by, const Query& query) const;
    [[nodiscard]] Result<void> check_permission(const machine::Auth& auth, CredentialId by,
                                                const Query& query) const;
    void answer_txn(const Requester& requester, const machine::Txn& txn);
    void answer_renewal(const Requester& requester, const Renewal& renewal);
    void answer_lease_status(const Requester& requester, Instant deadline,
                             const wire::LeaseStatusRequest& request,
                             std::optional<std::chrono::milliseconds> left_at_leader);
    void answer_leases(const Requester& requester);
    void answer_usage(const Requester& requester, const wire::UsageRequest& request);
    void begin_watch(const Requester& requester, Instant deadline, const wire::WatchRequest& watch);
    void lose_changes(Revision first);

    const Config& config_;
    Replica& replica_;
    const Alarms& alarms_;
    const LoggedRestrictions& restrictions_;
    Snapshots& snapshots_;
    LogReader& log_reader_;
    Logins& logins_;
    LeaseTimes& lease_times_;
    Answers& answers_;
    wire::NodeStatus& counters_;

    Group gathering_;
    std::size_t gathered_last_ = 0;  // Predicts the size of the next group.
    std::deque<Group> groups_;
    FairQueue<Group> backlog_;     // Each group holds one scan.
    std::uint64_t scan_cost_ = 0;  // Counts the keys visited in this iteration.
    Instant now_{};
    std::uint64_t auth_revision_ = 0;  // Waiting requests were last authorized at this revision.
    Instant next_probe_ = at_once;     // `never` while a probe is in flight.
    Instant probe_overdue_at_ = never;
    bool has_caught_up_ = false;
    TimeLeft time_left_;
    RangeReads ranges_;
    Watches watches_;
    LockQueues lock_queues_;
    Revision notified_through_ = replica_.machine.revision();
};

}  // namespace kvbus::node
