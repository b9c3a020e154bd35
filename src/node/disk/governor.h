// Applies the plan of base/disk/plan.h to a member's disk: tells the storage and the history on disk what
// they may keep, and the rest of the node what is left. Owned by the loop thread.
#pragma once

#include <cstdint>
#include <optional>

#include "base/disk/plan.h"
#include "node/node.h"
#include "node/replica.h"

namespace kvbus::node {

// What the snapshots and the log have put on the disk. Sizes are those before compression.
struct DiskLoad {
    std::uint64_t snapshot_bytes = 0;  // Of the current snapshot.
    std::uint64_t log_bytes = 0;       // Since the current snapshot.
    std::uint64_t all_log_bytes = 0;   // A running total, which never falls.
    std::uint64_t offered_bytes = 0;   // Of a snapshot that this member has to fetch.
    std::uint64_t writing = 0;         // The id of the snapshot that is being taken or fetched.
    std::uint64_t stored_bytes = 0;    // Of that snapshot, including its queued chunks.
    bool is_purging = false;           // See purge.h.
};

class DiskGovernor {
  public:
    DiskGovernor(const Config& config, const Replica& replica, Disk& disk)
        : config_(config), replica_(replica), disk_(disk) {}

    [[nodiscard]] bool is_due(Instant now) const;
    void turn(Instant now, const DiskLoad& load);

    [[nodiscard]] const DiskPlan& plan() const { return plan_; }  // As of the last turn.
    // Without a leader, kvbus-etcd exports its state into the space of the next snapshot, until the log
    // grows.
    [[nodiscard]] bool may_have_export() const { return durable_at_export_.has_value(); }
    // Whether writes have to wait for the running snapshot.
    [[nodiscard]] bool paces_log() const { return paces_log_; }
    [[nodiscard]] std::uint64_t archive_leaves_free() const { return archive_leaves_free_; }

  private:
    struct Run {
        std::uint64_t id = 0;
        RunningSnapshot snapshot;
        std::uint64_t chunk_bytes_stored_at_start = 0;
    };
    // The files that the last snapshot has replaced, or those of a snapshot that was given up.
    struct Freeing {
        Instant began{};
        std::uint64_t bytes = 0;
        std::uint64_t final_space = 0;  // own_space() once they are freed.
    };
    [[nodiscard]] std::uint64_t history_bytes() const;
    [[nodiscard]] std::uint64_t own_space(const Disk::Usage& usage) const;
    [[nodiscard]] DiskState disk_state() const;
    void follow_export();
    void follow_snapshot(Instant now);
    void pace_log(Instant now, bool is_wanted);

    const Config& config_;
    const Replica& replica_;
    Disk& disk_;
    DiskLoad load_;
    DiskPlan plan_;
    Instant planned_{};
    std::optional<std::uint64_t> roomy_free_bytes_;  // The free space then, if it was plentiful.
    std::optional<Run> run_;
    std::optional<Freeing> freeing_;
    bool follows_snapshot_ = false;
    bool paces_log_ = false;
    Instant pacing_since_ = never;
    std::optional<Index> durable_at_export_;  // The end of the log, while an export may exist.
    std::uint64_t archive_leaves_free_ = 0;
};

}  // namespace kvbus::node
