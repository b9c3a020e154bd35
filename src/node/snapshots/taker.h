// Takes snapshots of this node's own machine, so that the log does not grow for ever: walks the machine a
// part in each turn, while commands go on, and lets the log go that the snapshot replaces. Owned by the loop
// thread.
//
// Always true: one snapshot at most is under way, of the moment after an entry that was applied.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "base/random.h"
#include "machine/machine.h"
#include "node/memory/budget.h"
#include "node/ports.h"
#include "node/snapshot_policy.h"
#include "wire/snapshot.h"

namespace kvbus::node {

class SnapshotTaker {
  public:
    // Of the log since the snapshot `last`, up to the entry `applied`: its bytes, and the keys of ranges that
    // were looked at to apply it.
    SnapshotTaker(const SnapshotPolicy& policy, NodeId self, std::uint64_t seed,
                  const wire::SnapshotManifest* last, Index applied, std::uint64_t log_bytes,
                  std::uint64_t keys_visited);

    void change_policy(const SnapshotPolicy& policy) { policy_ = policy; }
    void applied(const raft::Entry& entry, std::uint64_t keys_visited);

    struct Wishes {
        Index wanted;                    // a client waits for a snapshot that reaches it; zero: none does
        bool last_is_fetched = false;    // then the next one is put off, within limits
        bool last_is_backed_up = false;  // then it stays current while the disk has space for the log
        MemoryBudget::SnapshotQueue queue{};
    };
    // Once per turn, between entries: begins a snapshot when it is time, or goes on with the one under way.
    // `machine` is that after the entry `applied`, and `membership` as of it.
    void turn(Instant now, raft::EntryId applied, const raft::Membership& membership, const Wishes& wishes,
              machine::Machine& machine, Disk& disk);

    // Of free disk space, without which none is begun; 0: there is enough.
    [[nodiscard]] std::uint64_t lacked_bytes() const { return lacked_bytes_; }

    // The snapshot that was finished last is durable. Whether it becomes current: not when a newer one was
    // installed meanwhile.
    [[nodiscard]] bool published(const wire::SnapshotManifest& manifest);
    // There was no room for it; another one is taken when there is.
    void unpublished(std::uint64_t snapshot);
    // Gives up the snapshot that is under way.
    void abandon(machine::Machine& machine, Disk& disk);
    // The same; the next one waits until the machine has released its backlog.
    void yield_to_memory(machine::Machine& machine, Disk& disk);
    // One that was received is about to take the place of machine and log.
    void superseded(const wire::SnapshotManifest& manifest, machine::Machine& machine, Disk& disk);

    [[nodiscard]] bool is_walking() const { return walk_ != nullptr; }
    [[nodiscard]] bool is_publishing() const { return publishing_ != 0; }
    [[nodiscard]] Instant deadline() const { return due_; }
    // Of the current snapshot; zero while there is none.
    [[nodiscard]] Index last_index() const { return last_index_; }
    [[nodiscard]] std::uint64_t last_bytes() const { return last_bytes_; }

  private:
    struct Walk {
        wire::SnapshotManifest manifest;
        wire::ImageWriter writer;
    };
    struct Sample {  // of the log, every now and then
        Index index;
        std::uint64_t bytes = 0;  // up to it
    };
    void begin(raft::EntryId applied, const raft::Membership& membership, machine::Machine& machine,
               Disk& disk);
    [[nodiscard]] std::uint64_t head_start(const raft::Membership& membership, std::uint64_t interval) const;
    [[nodiscard]] bool is_due(const Wishes& wishes, Index applied, const raft::Membership& membership,
                              const machine::Machine& machine) const;
    [[nodiscard]] bool has_room(const machine::Machine& machine, const Disk& disk);
    [[nodiscard]] std::uint64_t draw_id();
    [[nodiscard]] Index drop_through(Index last) const;

    SnapshotPolicy policy_;
    NodeId self_;
    Random random_;
    std::unique_ptr<Walk> walk_;
    bool has_overflowed_ = false;  // chunks of the walk were dropped
    bool has_yielded_ = false;
    std::uint64_t queue_bytes_max_ = 0;
    std::uint64_t publishing_ = 0;    // the id of the snapshot that the disk has whole
    std::uint64_t lacked_bytes_ = 0;  // and said so
    Index last_index_;                // of the current snapshot
    std::uint64_t last_bytes_ = 0;    // of it
    std::uint64_t log_bytes_ = 0;     // in the log since this process began, and before as far as known
    std::uint64_t cost_ = 0;          // of applying all that, in bytes of log that take as long
    std::uint64_t cost_at_last_ = 0;  // up to the current snapshot
    std::uint64_t cost_at_walk_ = 0;
    // The node that counts its interval from the same entry; zero: all do, as at the beginning.
    std::optional<NodeId> in_step_with_ = NodeId{};
    std::deque<Sample> samples_;
    Instant due_ = never;
};

}  // namespace kvbus::node
