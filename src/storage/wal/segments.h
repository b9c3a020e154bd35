// The segments of one directory, and what becomes of each. Any thread.
//
// A segment has two users. RocksDB replays it after a crash, until it has flushed the few keys in it. The log
// reads entries from it, until a snapshot covers them. When both are done it is a spare, and becomes a later
// segment under that one's name.
//
// Always true: a spare was written by this process. A crash may take back a new name, and RocksDB may then
// give that number again: the stamps in the file would pass for new.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "storage/wal/segment_writer.h"
#include "wire/log_runs.h"

namespace kvbus::storage {

class Segments {
  public:
    // Finds those that are there.
    explicit Segments(std::filesystem::path dir);

    // From now on RocksDB's new write-ahead logs are segments. `reserve` outlives them.
    void enable(Reserve& reserve);
    [[nodiscard]] bool is_enabled() const;

    [[nodiscard]] std::filesystem::path path_of(std::uint64_t segment) const;
    [[nodiscard]] std::optional<std::uint64_t> first_from(std::uint64_t segment) const;
    void prefetch_from(std::uint64_t segment) const;  // as much as a log usually has; for a start
    [[nodiscard]] bool contains(std::uint64_t segment) const { return first_from(segment) == segment; }

    // For RocksDB's side (file_system.h).
    [[nodiscard]] Result<SegmentWriter> begin(std::uint64_t segment);
    void appended(wire::WalPosition end);
    void closed(SegmentWriter writer);
    void flushed(std::uint64_t segment);

    // For the log's side. Its next record begins at end(), or in a later segment.
    [[nodiscard]] wire::WalPosition end() const;
    // The log will never read these again, after a crash neither. The newest segment always stays.
    void drop_if(const std::function<bool(std::uint64_t segment)>& is_unneeded);
    void trim_spares();     // to one, in the background
    void give_up_spares();  // at once; the reserve has the first claim to their room

  private:
    struct Segment {
        bool is_own = false;  // begun by this process
        bool is_flushed = false;
        bool is_dropped = false;
    };
    void retire_unused();

    std::filesystem::path dir_;
    mutable std::mutex mutex_;
    Reserve* reserve_ = nullptr;  // once enabled
    std::map<std::uint64_t, Segment> segments_;
    std::vector<std::uint64_t> spares_;
    // Of closed writers. glibc 2.36 fits no aligned block into the hole that an equal one has left, so a new
    // buffer for each segment would make the heap grow.
    std::vector<std::unique_ptr<SegmentWriter::Buffer>> idle_buffers_;
    wire::WalPosition end_;
};

}  // namespace kvbus::storage
