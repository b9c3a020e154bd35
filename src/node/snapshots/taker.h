// Takes snapshots of the local state machine, one part in each iteration while commands continue, and then
// compacts the log. Owned by the loop thread.
//
// Invariant: at most one snapshot is in progress, and it shows the state right after an applied entry.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "base/random.h"
#include "machine/machine.h"
#include "node/disk/governor.h"
#include "node/memory/budget.h"
#include "node/ports.h"
#include "node/snapshot_policy.h"
#include "raft/core.h"
#include "wire/snapshot.h"

namespace kvbus::node {

class SnapshotTaker {
  public:
    // `log_bytes` and `keys_visited` measure the entries after the snapshot `last`, up to `applied`.
    SnapshotTaker(const SnapshotPolicy& policy, NodeId self, std::uint64_t seed,
                  const wire::SnapshotManifest* last, Index applied, std::uint64_t log_bytes,
                  std::uint64_t keys_visited);

    void change_policy(const SnapshotPolicy& policy) { policy_ = policy; }
    void applied(const raft::Entry& entry, std::uint64_t keys_visited);

    struct Demand {
        Index wanted;  // A backup waits for a snapshot of at least this index, unless it is zero.
        bool last_is_fetched = false;    // Postpones the next snapshot, within limits.
        bool last_is_backed_up = false;  // Keeps the snapshot current while the log has disk space.
        MemoryBudget::SnapshotQueue queue{};
        // The core, if this member leads. Its followers keep their log while the disk has space to spare.
        const raft::Core* leader = nullptr;
        std::uint64_t disk_free_min = 0;
        DiskPlan disk{};
        Index purged_through{};  // A purge waits for a snapshot of at least this index, unless it is zero.
        Revision history_end = machine::revision_max;  // The history on disk is durable before this revision.
        // The member is busy with writes, and no other image waits for its turn.
        bool prefers_writes = false;
    };
    // The compacted revision of a snapshot that waits for the history on disk, or else none.
    [[nodiscard]] Revision awaited_history() const {
        return walk_ != nullptr && walk_->awaits_history_until != never ? walk_->manifest.header.compacted
                                                                        : Revision{};
    }
    // A member that has this entry catches up much faster through the log than through a snapshot.
    [[nodiscard]] Index cheap_log_start() const;
    // Starts or continues a snapshot, between entries. `machine` and `membership` are as of `applied`.
    void turn(Instant now, raft::EntryId applied, const raft::Membership& membership, const Demand& demand,
              machine::Machine& machine, Disk& disk);

    // Returns the free disk space that a blocked snapshot needs, or 0.
    [[nodiscard]] std::uint64_t lacked_bytes() const { return lacked_bytes_; }

    // The snapshot is durable. Returns false if a newer one was installed meanwhile.
    [[nodiscard]] bool published(const wire::SnapshotManifest& manifest);
    // The snapshot ran out of disk space, and will be retried.
    void unpublished(std::uint64_t snapshot);
    void abandon(machine::Machine& machine, Disk& disk);
    // Abandons the snapshot, and delays the next one until the state machine has released its backlog.
    void yield_to_memory(machine::Machine& machine, Disk& disk);
    // A received snapshot is about to replace the state machine and the log.
    void superseded(const wire::SnapshotManifest& manifest, machine::Machine& machine, Disk& disk);

    [[nodiscard]] bool is_walking() const { return walk_ != nullptr; }
    [[nodiscard]] bool is_publishing() const { return publishing_ != 0; }
    [[nodiscard]] Instant deadline() const { return due_; }
    // Index and size of the current snapshot; zero without one.
    [[nodiscard]] Index last_index() const { return last_index_; }
    [[nodiscard]] std::uint64_t last_bytes() const { return last_bytes_; }
    [[nodiscard]] DiskLoad disk_load() const;

  private:
    struct Walk {
        wire::SnapshotManifest manifest;
        wire::ImageWriter writer;
        Instant began;
        bool has_all_parts = false;
        Instant awaits_history_until = never;
    };
    struct Sample {
        Index index;
        std::uint64_t bytes = 0;  // The log had this size at `index`.
    };
    void begin(Instant now, raft::EntryId applied, const raft::Membership& membership,
               machine::Machine& machine, Disk& disk);
    [[nodiscard]] std::uint64_t head_start(const raft::Membership& membership, std::uint64_t interval) const;
    [[nodiscard]] bool is_due(const Demand& demand, Index applied, const raft::Membership& membership,
                              const machine::Machine& machine) const;
    [[nodiscard]] bool is_ahead_of_pace(Instant now, const Demand& demand,
                                        const machine::Machine& machine) const;
    [[nodiscard]] bool has_disk_space(const machine::Machine& machine, const Disk& disk,
                                      std::uint64_t free_min);
    [[nodiscard]] std::uint64_t draw_id();
    [[nodiscard]] std::uint64_t cheap_log_bytes() const { return last_bytes_ / 2; }
    // At least so many bytes of log follow the result, which is zero if the samples do not reach that far.
    [[nodiscard]] Index start_of_last(std::uint64_t bytes) const;
    [[nodiscard]] Index drop_through(Index last, const Demand& demand) const;

    SnapshotPolicy policy_;
    NodeId self_;
    Random random_;
    std::unique_ptr<Walk> walk_;
    bool has_overflowed_ = false;  // Chunks of the walk were dropped.
    bool has_yielded_ = false;
    std::uint64_t queue_bytes_max_ = 0;
    std::uint64_t publishing_ = 0;  // The disk is making the snapshot with this id durable.
    std::uint64_t lacked_bytes_ = 0;
    Index last_index_;
    std::uint64_t last_bytes_ = 0;
    std::uint64_t log_bytes_ = 0;     // Counts all entries since the snapshot that this process started from.
    std::uint64_t cost_ = 0;          // Estimates the time to replay those entries, in bytes of log.
    std::uint64_t cost_at_last_ = 0;  // The current snapshot covers this much of cost_.
    std::uint64_t cost_at_walk_ = 0;
    std::uint64_t log_bytes_at_last_ = 0;  // The same two for log_bytes_.
    std::uint64_t log_bytes_at_walk_ = 0;
    std::uint64_t stored_bytes_ = 0;  // Of the snapshot in progress.
    // A member that counts its interval from the same entry as we do. Zero means all, as at the start.
    std::optional<NodeId> in_step_with_ = NodeId{};
    std::deque<Sample> samples_;
    Instant due_ = never;
};

}  // namespace kvbus::node
