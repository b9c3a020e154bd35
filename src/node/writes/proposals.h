// The leader's writes: gathered into batches, proposed as log entries, and matched with their outcomes when
// the entries are applied. Owned by the loop thread.
//
// Invariant: proposed batches are in the order of their log indexes, and all carry the term in which this
// node leads; each holds one pending write per command, in the order of the commands. No two of
// the commands have the same session and sequence.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include <tsl/robin_set.h>

#include "base/blob.h"
#include "machine/machine.h"
#include "machine/mix.h"
#include "node/pending.h"
#include "node/writes/write_batcher.h"
#include "raft/core.h"
#include "wire/batch.h"

namespace kvbus::node {

class Proposals {
  public:
    // Each entry carries the history limits, so that all members apply the leader's.
    explicit Proposals(const machine::HistoryLimits& limits = {}, Duration batch_wait_max = {})
        : builder_(limits), batcher_(batch_wait_max) {}

    // `time` is the current time, from which the command's TTLs count.
    void add(const machine::Command& command, PendingWrite write, machine::ClusterTime time);

    // Lets `write` wait for the outcome of an earlier copy of its command. Returns false if none is in
    // flight.
    [[nodiscard]] bool add_repeat(const machine::Command& command, PendingWrite& write);

    // Adds an empty entry that advances cluster time, unless another entry is pending and carries the time.
    void add_time(machine::ClusterTime time);

    void raise_level(machine::Level level, machine::ClusterTime time);
    void limit_history(const machine::HistoryLimits& limits, machine::ClusterTime time);
    void limit_memory(const machine::MemoryLimits& limits, machine::ClusterTime time);
    [[nodiscard]] const machine::MemoryLimits& memory_limits() const { return builder_.memory_limits(); }
    // Of all writes that are not applied yet, including timed-out ones.
    [[nodiscard]] std::uint64_t cost() const { return cost_; }

    // Takes unwanted writes out of the batches that are not proposed yet, and returns them with their
    // repeats.
    [[nodiscard]] std::vector<PendingWrite> withdraw_if(
        const std::function<bool(const PendingWrite&)>& is_unwanted, machine::ClusterTime time);

    // Proposes everything that was gathered, unless the open batch waits for more (write_batcher.h). What the
    // core refuses stays for the next call.
    void propose(Instant now, raft::Core& core, machine::ClusterTime time);
    [[nodiscard]] Instant deadline() const { return gathered_.empty() ? never : batcher_.deadline(); }

    // Returns the writes that wait for this entry, if this leader proposed it.
    [[nodiscard]] std::vector<PendingWrite> take_applied(Instant now, raft::EntryId id);

    // Call it for each of those writes, when its command is applied.
    [[nodiscard]] std::vector<PendingWrite> take_repeats(const machine::Command& command);

    // Returns the writes that were never proposed.
    [[nodiscard]] std::vector<PendingWrite> take_unproposed(machine::ClusterTime time);

    struct Abandoned {
        std::vector<PendingWrite> unproposed;  // Writes whose copies here have had no effect.
        std::vector<PendingWrite> proposed;    // The next leader may still commit these.
    };
    // Called when the node no longer leads.
    [[nodiscard]] Abandoned abandon();

    // Returns the proposed writes and the repeats that have timed out. Their commands stay in flight, so the
    // outcome is unknown.
    [[nodiscard]] std::vector<PendingWrite> expire(Instant now);

    [[nodiscard]] bool has_unproposed() const { return !gathered_.empty() || !sealed_.empty(); }
    [[nodiscard]] bool empty() const { return !has_unproposed() && proposed_.empty(); }

  private:
    struct Batch {
        raft::EntryId id;  // Set when the batch is proposed.
        Blob bytes;        // Cleared when the batch is proposed.
        std::vector<PendingWrite> writes;
        Instant proposed{};
    };
    using WriteId = std::pair<ClientId, Sequence>;
    struct WriteIdHash {
        std::size_t operator()(const WriteId& id) const {
            return machine::mix(id.first.value, id.second.value);
        }
    };

    void seal(machine::ClusterTime time);
    void rebuild(Batch& batch, const std::function<bool(const PendingWrite&)>& is_unwanted,
                 std::vector<PendingWrite>& withdrawn);

    wire::BatchBuilder builder_;
    std::vector<PendingWrite> gathered_;  // Parallels the commands in builder_.
    std::deque<Batch> sealed_;            // Batches that are complete, but not proposed yet.
    std::deque<Batch> proposed_;
    std::size_t proposed_writes_ = 0;
    WriteBatcher batcher_;
    tsl::robin_set<WriteId, WriteIdHash> in_flight_;
    std::multimap<WriteId, PendingWrite> repeats_;
    std::uint64_t cost_ = 0;
    machine::ClusterTime time_{};  // The last batch of this term was sealed at this time.
};

}  // namespace kvbus::node
