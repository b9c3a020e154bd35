// After an erasure (machine/privacy/erasures.h), replaces the files of the log and the snapshots that may
// hold erased values. Owned by the loop thread.
//
// A purge begins a new file for the log, waits for a snapshot that covers all earlier entries, and removes
// the earlier files. It is due whenever Machine::purge_number() differs from the number on the disk, so a
// member that was down, or crashed half way, purges by itself.
#pragma once

#include <cstdint>

#include "node/node.h"
#include "node/replica.h"
#include "node/snapshots/snapshots.h"

namespace kvbus::node {

class Purge {
  public:
    // `purged` is the number of the last complete purge.
    Purge(const Config& config, const Replica& replica, Disk& disk, Snapshots& snapshots,
          std::uint64_t purged)
        : config_(config), replica_(replica), disk_(disk), snapshots_(snapshots), purged_(purged) {}

    // All writes of the core must be submitted.
    void turn(Instant now);
    void finished(Instant now, const PurgeReport& report);

    [[nodiscard]] bool is_pending() const { return replica_.machine.purge_number() > purged_; }
    [[nodiscard]] Instant deadline() const { return step_ == Step::awaits_snapshot ? retry_at_ : never; }

  private:
    enum class Step : std::uint8_t {
        idle,
        awaits_release,  // The state machine still has compacted values, which a snapshot would store.
        awaits_snapshot,
        awaits_disk,
    };

    [[nodiscard]] bool has_reader() const;

    const Config& config_;
    const Replica& replica_;
    Disk& disk_;
    Snapshots& snapshots_;
    std::uint64_t purged_;
    Step step_ = Step::idle;
    std::uint64_t number_ = 0;  // Of the purge in progress.
    Index log_end_;             // The last entry of the earlier files.
    Instant retry_at_ = never;
    Instant awaits_readers_until_ = never;
};

}  // namespace kvbus::node
