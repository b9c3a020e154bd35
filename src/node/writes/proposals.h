// The leader's writes: gathered into batches, proposed as log entries, and matched with their outcomes when
// the entries are applied. Owned by the loop thread.
//
// Invariant: proposed batches are in the order of their log indexes, and all carry the term in which this
// node leads; each holds one pending write per command, in the order of the commands.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "base/blob.h"
#include "machine/machine.h"
#include "node/pending.h"
#include "raft/core.h"
#include "wire/batch.h"

namespace kvbus::node {

class Proposals {
  public:
    // Each entry carries the history limits, so that all members apply the leader's.
    explicit Proposals(const machine::HistoryLimits& limits = {}) : builder_(limits) {}

    // `time` is the current time, from which the command's TTLs count.
    void add(const machine::Command& command, PendingWrite write, machine::ClusterTime time);

    // Adds an empty entry that advances cluster time, unless another entry is pending and carries the time.
    void add_time(machine::ClusterTime time);

    void raise_level(machine::Level level, machine::ClusterTime time);
    void limit_history(const machine::HistoryLimits& limits, machine::ClusterTime time);
    void limit_memory(const machine::MemoryLimits& limits, machine::ClusterTime time);
    [[nodiscard]] const machine::MemoryLimits& memory_limits() const { return builder_.memory_limits(); }
    // Returns the size of the batches that the core has not accepted yet, including timed-out writes.
    [[nodiscard]] std::uint64_t backlog_bytes() const { return backlog_bytes_; }

    // Proposes everything that was gathered; what the core refuses stays for the next call.
    void propose(Instant now, raft::Core& core, machine::ClusterTime time);

    // Returns the writes that wait for this entry, if this leader proposed it.
    [[nodiscard]] std::vector<PendingWrite> take_applied(raft::EntryId id);

    // Returns the writes that were never proposed.
    [[nodiscard]] std::vector<PendingWrite> take_unproposed();

    struct Abandoned {
        std::vector<PendingWrite> unproposed;  // These copies have had no effect.
        std::vector<PendingWrite> proposed;    // The next leader may still commit these.
    };
    // This node no longer leads.
    [[nodiscard]] Abandoned abandon();

    // Returns the writes that have timed out. Their commands stay in flight, so the outcome is unknown.
    [[nodiscard]] std::vector<PendingWrite> expire(Instant now);

    [[nodiscard]] bool empty() const { return gathered_.empty() && sealed_.empty() && proposed_.empty(); }

  private:
    struct Batch {
        raft::EntryId id;  // Set when the batch is proposed.
        Blob bytes;        // Cleared when the batch is proposed.
        std::vector<PendingWrite> writes;
    };
    void seal(machine::ClusterTime time);

    wire::BatchBuilder builder_;
    std::vector<PendingWrite> gathered_;  // Parallels the commands in builder_.
    std::deque<Batch> sealed_;            // These batches are complete, but not proposed yet.
    std::deque<Batch> proposed_;
    std::uint64_t backlog_bytes_ = 0;
    machine::ClusterTime time_{};  // The last batch of this term was sealed at this time.
};

}  // namespace kvbus::node
