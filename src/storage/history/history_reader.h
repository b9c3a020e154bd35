// Answers queries from the files of the history on disk, each with a bounded amount of work. Owned by the
// thread of those files.
//
// Revisions that are in no file, or in a block that cannot be read, are reported as a gap.
#pragma once

#include <optional>
#include <vector>

#include "base/log.h"
#include "storage/history/history_files.h"
#include "wire/history/disk_history.h"

namespace kvbus::storage {

class HistoryReader {
  public:
    HistoryReader(const HistoryFiles& files, BlockCodec& codec) : files_(files), codec_(codec) {}

    [[nodiscard]] wire::DiskHistoryReply changes(const wire::DiskHistoryRequest& request);
    // See node::TimesFrom and node::TimesAround.
    [[nodiscard]] std::vector<wire::TimeSpan> times_from(Revision first);
    [[nodiscard]] std::vector<wire::TimeSpan> times_around(std::chrono::milliseconds time);

    // Closes the file that was read last, which would otherwise keep its space after a removal.
    void release() { current_.reset(); }

  private:
    struct OpenFile {
        File file;
        std::vector<BlockHead> blocks{};  // Those before any damaged head.
    };
    // Returns no blocks if the file cannot be opened.
    [[nodiscard]] std::span<const BlockHead> blocks_of(const HistoryFile& file);
    [[nodiscard]] std::vector<wire::TimeSpan> times_in(const BlockHead& block);
    void report(const Error& error);

    const HistoryFiles& files_;
    BlockCodec& codec_;
    std::optional<OpenFile> current_;
    LogGate damage_gate_{std::chrono::minutes{1}};
};

}  // namespace kvbus::storage
