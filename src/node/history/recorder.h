// Copies the changes from the MVCC history into blocks for the history on disk. Owned by the loop thread.
//
// The recorder follows the MVCC history like a watch, so that history is its only queue, and no write waits
// for it. Changes that are compacted while the disk is stalled, or that a snapshot skips, leave a gap, which
// copier.h fills.
//
// Invariant: a block has every change of its positions, except those with an unrecorded prefix.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "base/time.h"
#include "machine/machine.h"
#include "node/history/clock_steps.h"
#include "node/history/history_store.h"

namespace kvbus::node {

class HistoryRecorder {
  public:
    HistoryRecorder(HistoryStore& store, std::vector<std::string> unrecorded_prefixes,
                    const machine::Machine& machine, std::uint64_t block_bytes_max);

    // The revisions since the last call were applied just now. Those of a catch-up get no time.
    void note_time(Instant now, Revision current, bool has_caught_up);
    // How far the clock was set forward since the last of those revisions.
    [[nodiscard]] std::chrono::milliseconds step_since(Instant now) const {
        return steps_.peek(now, store_.time_of_day());
    }

    // With `pauses_at_revision`, it submits the rest of a revision that it has begun to submit, and no more.
    void turn(Instant now, machine::Machine& machine, bool pauses_at_revision = false);
    [[nodiscard]] Instant deadline() const { return deadline_; }

    // Submits what one part can copy, and all that was copied before.
    void flush(machine::Machine& machine);
    // Never records the changes up to the machine's revision.
    void skip_all(const machine::Machine& machine);

    // All changes before this position are submitted, or are in a gap.
    [[nodiscard]] machine::EventPosition submitted() const { return block_.first; }

  private:
    // The progress of one call of copy().
    struct Part {
        bool stops_at_revision = false;  // Whether to copy only the rest of a begun revision.
        std::size_t copied_bytes = 0;    // Includes a fixed cost for each event.
        Revision gap_end{};              // The revision at which recording resumes; none without a gap.
    };

    [[nodiscard]] bool is_behind(const machine::Machine& machine) const {
        return block_.end.revision <= machine.revision();
    }
    [[nodiscard]] bool is_block_full() const;
    [[nodiscard]] bool is_copy_due(Instant now) const;
    void copy(machine::Machine& machine, bool stops_at_revision = false);
    [[nodiscard]] bool copy_event(const machine::Event& event, const machine::Machine& machine, Part& part);
    void advance_to(Revision revision, Part& part);
    [[nodiscard]] bool is_recorded(std::string_view key) const;
    void leave_gap_until(Revision revision);
    void skip_to(Revision revision);
    void submit();

    HistoryStore& store_;
    const std::vector<std::string> unrecorded_prefixes_;
    const std::uint64_t block_bytes_;
    wire::HistoryBlock block_;
    std::deque<wire::TimeSpan> times_;  // The spans that no submitted block has.
    ClockSteps steps_;
    Revision noted_;
    Revision last_turn_ = noted_;  // the machine's revision then
    Instant next_copy_{};
    Instant block_due_ = never;
    Instant retains_until_ = never;  // Set while the store takes no block.
    Instant deadline_ = at_once;
};

}  // namespace kvbus::node
