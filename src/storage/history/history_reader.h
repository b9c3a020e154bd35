// Answers queries from the files of the history on disk, each with a bounded amount of work. Owned by the
// thread of those files.
//
// Revisions that are in no file, or in a block that cannot be read, are reported as a gap.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "base/log.h"
#include "storage/history/history_files.h"
#include "wire/history/disk_history.h"

namespace kvbus::storage {

class HistoryReader {
  public:
    explicit HistoryReader(const HistoryFiles& files) : files_(files) {}

    [[nodiscard]] wire::DiskHistoryReply changes(const wire::DiskHistoryRequest& request);
    // See node::TimesFrom and node::TimesAround.
    [[nodiscard]] std::vector<wire::TimeSpan> times_from(Revision first);
    [[nodiscard]] std::vector<wire::TimeSpan> times_around(std::chrono::milliseconds time,
                                                           std::chrono::milliseconds now);
    // The first revision of the file that has a time, or else its end.
    [[nodiscard]] Revision first_timed(const HistoryFile& file);
    // Whether any revision from `first` to before `end` has a time.
    [[nodiscard]] bool has_times(Revision first, Revision end);
    // The blocks before any damaged head; none if the file cannot be opened. Valid until the next call.
    [[nodiscard]] std::span<const BlockHead> blocks_of(const HistoryFile& file);

    // A file counts as damaged from the first read that fails. It is known by its first revision.
    [[nodiscard]] bool is_damaged(const HistoryFile& file) const { return damaged_.contains(file.first); }
    [[nodiscard]] std::uint64_t damage_count() const { return damage_count_; }  // Never falls.
    void note_damage(Revision first) { damage_count_ += damaged_.insert(first).second ? 1 : 0; }
    void forget_damage(Revision first) { damaged_.erase(first); }

    // Closes the file that was read last, which would otherwise keep its space after a removal.
    void release() { current_.reset(); }

  private:
    struct OpenFile {
        File file;
        Revision first;
        std::vector<BlockHead> blocks{};  // The blocks before any damaged head.
    };
    [[nodiscard]] std::vector<wire::TimeSpan> times_in(const File& file, Revision first,
                                                       const BlockHead& block);
    [[nodiscard]] std::vector<wire::TimeSpan> times_in(const BlockHead& block) {
        return times_in(current_->file, current_->first, block);
    }
    void report(Revision first, const Error& error);

    const HistoryFiles& files_;
    std::set<Revision> damaged_;
    std::uint64_t damage_count_ = 0;
    std::optional<OpenFile> current_;
    LogGate damage_gate_{std::chrono::minutes{1}};
};

}  // namespace kvbus::storage
