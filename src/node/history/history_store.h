// The files of the history on disk, as a node sees them. All calls come from the loop thread, and none
// blocks.
//
// Blocks and queries are handled in the order of their submission.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include <kvbus/error.h>

#include "wire/history/block.h"
#include "wire/history/copy.h"
#include "wire/history/disk_history.h"

namespace kvbus::node {

// Both are answered with spans in the order of their revisions, or with none if the store lacks the time.
struct TimesFrom {
    Revision first;  // The first span has this revision, and the others follow without a gap.
};
struct TimesAround {
    std::chrono::milliseconds time;  // The spans are the last one that ends by this time, and the next one.
};
struct EraseBefore {
    Revision end;  // The next block begins with this revision.
};

struct SyncFiles {};  // Also the answer, which comes once all earlier blocks are durable or lost.

// The three steps of a copy (copier.h). The holder answers a wire::HistoryRequest with a piece.
struct FindMissing {};  // The answer has the most urgent range first.
struct StorePiece {
    wire::HistoryRequest request;
    wire::HistoryPiece piece;
    std::vector<std::string> unrecorded_prefixes;
};
enum class PieceOutcome : std::uint8_t { needs_more, complete, rejected };

using HistoryQuery = std::variant<wire::DiskHistoryRequest, TimesFrom, TimesAround, EraseBefore, FindMissing,
                                  wire::HistoryRequest, StorePiece, SyncFiles>;
// Only an EraseBefore may get an error.
using HistoryAnswer =
    Result<std::variant<wire::DiskHistoryReply, std::vector<wire::TimeSpan>, std::monostate,
                        std::vector<wire::MissingHistory>, wire::HistoryPiece, PieceOutcome, SyncFiles>>;

class HistoryStore {
  public:
    virtual ~HistoryStore() = default;

    // The revision after the last one that was stored before this process began; none: there was none.
    [[nodiscard]] virtual Revision end_at_start() const = 0;
    [[nodiscard]] virtual std::chrono::milliseconds time_of_day() const = 0;

    // The store drops whole blocks, so a block should be a small part of its bound.
    [[nodiscard]] virtual std::uint64_t block_bytes_max() const = 0;
    [[nodiscard]] virtual bool takes_block() const = 0;  // False while the disk is behind.
    // A block that cannot be stored leaves a gap. A block without positions tells that a gap ends there.
    virtual void append(wire::HistoryBlock block) = 0;

    virtual void ask(HistoryQuery query) = 0;
    // Has one answer for each query, in order. The node gets a turn whenever there are some.
    [[nodiscard]] virtual std::vector<HistoryAnswer> take_answers() = 0;

    // Removes the erased changes from the files, and from all later blocks.
    virtual void erase(const machine::Erasures& erasures) = 0;
    // Number of files that may still have changes covered by the first `erasures`.
    [[nodiscard]] virtual std::uint64_t files_to_erase(std::uint64_t erasures) const = 0;
    // A counter that rises when FindMissing may have a new answer. The node then gets a turn.
    [[nodiscard]] virtual std::uint64_t losses() const = 0;

    [[nodiscard]] virtual std::uint64_t bytes() const = 0;
    // The oldest files go while the disk has less free space. It is called in each turn.
    virtual void leave_free(std::uint64_t bytes, bool is_urgent) = 0;
};

}  // namespace kvbus::node
