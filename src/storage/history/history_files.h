// The directory of the history on disk: appends blocks, and removes the oldest files. Owned by one thread.
//
// Invariants: a file has all blocks of the revisions that its name gives. The files' revisions do not
// overlap. The newest file is replaced by an empty one and never just removed, so that nothing is recorded
// twice.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <optional>

#include "base/time.h"
#include "storage/history/block_file.h"

namespace kvbus::storage {

struct HistoryBounds {
    Duration age_max{};
    std::uint64_t bytes_max = 0;
    std::uint64_t disk_free_min = 0;  // Below this, the history gives its space back.
};

struct HistoryFile {
    Revision first, end;  // It has the revisions from `first` to before `end`.
    // When the first and the last of those were applied, or else stored; since 1970.
    std::chrono::milliseconds first_time{}, last_time{};
    std::uint64_t bytes = 0;
    bool is_open = false;  // Its name lacks `end` and `last_time`, since blocks may follow.

    [[nodiscard]] std::string name() const;
};

class HistoryFiles {
  public:
    // Creates the directory if it is missing. A file that a crash left open keeps its intact blocks.
    [[nodiscard]] static Result<HistoryFiles> open(const std::filesystem::path& dir);

    // After an error, the block's revisions are a gap.
    [[nodiscard]] Result<void> append(const wire::HistoryBlock& block, std::string_view encoded,
                                      const HistoryBounds& bounds, std::chrono::milliseconds now);
    [[nodiscard]] Result<void> sync();
    [[nodiscard]] Result<void> close();
    // Removes the oldest files until the bounds hold.
    [[nodiscard]] Result<void> trim(const HistoryBounds& bounds, std::chrono::milliseconds now);
    // Removes all files. The history then ends before revision `end`.
    [[nodiscard]] Result<void> erase(Revision end);

    [[nodiscard]] const std::deque<HistoryFile>& files() const { return files_; }  // The oldest first.
    [[nodiscard]] const std::filesystem::path& dir() const { return dir_; }
    [[nodiscard]] std::filesystem::path path_of(const HistoryFile& file) const { return dir_ / file.name(); }
    [[nodiscard]] std::uint64_t bytes() const;
    [[nodiscard]] Revision end() const { return files_.empty() ? Revision{} : files_.back().end; }

  private:
    explicit HistoryFiles(std::filesystem::path dir) : dir_(std::move(dir)) {}
    [[nodiscard]] Result<void> recover(HistoryFile& file) const;
    [[nodiscard]] Result<void> seal(HistoryFile& file) const;
    [[nodiscard]] Result<void> begin_file(Revision first, std::chrono::milliseconds time);
    [[nodiscard]] Result<void> remove_oldest();

    std::filesystem::path dir_;
    std::deque<HistoryFile> files_;
    std::optional<File> open_;         // The newest file, while blocks are appended to it.
    machine::EventPosition open_end_;  // The end of its last block.
};

}  // namespace kvbus::storage
