// The directory of the history on disk: appends blocks, takes in rewritten files, and removes the oldest
// files. Owned by one thread.
//
// Invariants: a file has all blocks of the revisions that its name gives. The files' revisions do not
// overlap. The newest file is replaced by an empty one and never just removed, so that nothing is recorded
// twice. A file may have further blocks, which do not count; so a rename can narrow it.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <optional>

#include "base/time.h"
#include "storage/history/block_file.h"

namespace kvbus::storage {

// A recorded time may be ahead of the clock by so much without counting as wrong.
inline constexpr std::chrono::minutes clock_tolerance{1};

struct HistoryBounds {
    Duration age_max{};
    std::uint64_t bytes_max = 0;
    std::uint64_t disk_free_min = 0;  // Below this, the history gives its space back.

    [[nodiscard]] std::uint64_t file_bytes_max() const;  // No block is added to a file of this size.
};

struct HistoryFile {
    Revision first, end;  // The file's revisions, from `first` to before `end`.
    // When the first and the last of those were applied, or else stored; since 1970.
    std::chrono::milliseconds first_time{}, last_time{};
    std::uint64_t bytes = 0;
    bool is_open = false;  // Blocks may follow, so the name lacks `end` and `last_time`.

    [[nodiscard]] std::string name() const;
};

// How far the files are erased. Stored in the same directory.
struct ErasureMark {
    std::uint64_t erasures = 0;  // The files have no change that the first so many erasures cover.
    Revision floor{};  // All changes before this revision were erased, and must not be copied again.
    bool operator==(const ErasureMark&) const = default;
};

// The oldest files that trim() has removed for lack of space, before they had reached a bound.
struct EarlyLoss {
    std::uint64_t bytes = 0;
    Revision end{};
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
    [[nodiscard]] Result<EarlyLoss> trim(const HistoryBounds& bounds, std::chrono::milliseconds now);
    // Removes all files. The history then ends before revision `end`.
    [[nodiscard]] Result<void> erase(Revision end);
    // Adds an empty file, so that the history ends before revision `end`.
    [[nodiscard]] Result<void> skip_to(Revision end);

    // Gives the synced file at `written` its name. It takes the place of those revisions in other files; a
    // file may lose its beginning or all of its revisions to it, but not its end alone.
    [[nodiscard]] Result<void> insert(const HistoryFile& file, const std::filesystem::path& written);
    // The file that begins with `first` keeps only the revisions of `rest`, in the file at `written`. With
    // an empty `rest` it is removed.
    [[nodiscard]] Result<void> replace(Revision first, const HistoryFile& rest,
                                       const std::filesystem::path& written);

    [[nodiscard]] const ErasureMark& mark() const { return mark_; }
    // All earlier changes become durable first.
    [[nodiscard]] Result<void> set_mark(const ErasureMark& mark);
    // The revisions before it are not wanted, since they were erased or have exceeded a bound.
    [[nodiscard]] Revision first_wanted() const { return std::max({Revision{2}, mark_.floor, trimmed_end_}); }
    // When the oldest file ends. A time in the future is wrong, and that of a later file stands in for it.
    [[nodiscard]] std::optional<std::chrono::milliseconds> oldest_time(std::chrono::milliseconds now) const;
    [[nodiscard]] const HistoryFile* file_with(Revision revision) const;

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
    [[nodiscard]] Result<void> rename(HistoryFile& file, const HistoryFile& to) const;
    [[nodiscard]] Result<void> remove(const std::deque<HistoryFile>::iterator& file);
    [[nodiscard]] Result<void> move_in(const HistoryFile& file, const std::filesystem::path& written) const;

    std::filesystem::path dir_;
    std::deque<HistoryFile> files_;
    ErasureMark mark_;
    Revision trimmed_end_;
    std::optional<File> open_;         // The newest file, while blocks are appended to it.
    machine::EventPosition open_end_;  // The end of its last block.
    bool ends_timed_ = false;          // Whether its last revision has a time.
};

// Files are written under names with this extension, which a start removes.
inline constexpr std::string_view unfinished_extension = ".part";

}  // namespace kvbus::storage
