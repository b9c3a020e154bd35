// Removes erased changes from the files of the history on disk, in small steps. Owned by the thread of those
// files.
//
// A file that cannot be rewritten is removed, so an erasure ends also on a full or damaged disk. The mark is
// stored last, so after a crash the erasure begins again.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "storage/history/file_rewrite.h"

namespace kvbus::storage {

class HistoryEraser {
  public:
    HistoryEraser(HistoryFiles& files, Compressor& compressor) : files_(files), compressor_(compressor) {}

    void begin(machine::Erasures erasures);
    [[nodiscard]] bool is_busy() const { return is_busy_; }
    // After an error, the step is to be repeated later.
    [[nodiscard]] Result<void> step();
    [[nodiscard]] std::uint64_t files_left() const { return unchecked_.size(); }

    [[nodiscard]] const machine::Erasures& erasures() const { return filter_.erasures; }
    // For the blocks that are recorded later. Returns nothing if none of the block's revisions is left.
    [[nodiscard]] std::optional<wire::HistoryBlock> without_erased(wire::HistoryBlock block) const;

  private:
    [[nodiscard]] Revision floor() const;
    [[nodiscard]] bool is_clean(const HistoryFile& file, const File& source) const;
    [[nodiscard]] Result<void> check_next_file();
    [[nodiscard]] Result<void> continue_rewrite();
    [[nodiscard]] Result<void> replace_file(const HistoryFile& rest);

    HistoryFiles& files_;
    Compressor& compressor_;
    ChangeFilter filter_;
    bool is_busy_ = false;
    std::deque<HistoryFile> unchecked_;
    std::optional<File> source_;  // The rewrite of the first unchecked file, with target_ and offset_.
    std::optional<FileRewrite> target_;
    std::uint64_t offset_ = 0;
};

}  // namespace kvbus::storage
