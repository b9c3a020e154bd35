// Tracks the WAL segments of one directory. Any thread.
//
// RocksDB needs a segment until it has flushed the few keys in it, and the log needs it until a snapshot
// covers its entries. The segment then becomes a spare, which is renamed and reused as a later segment.
//
// Invariant: a spare was written by this process. A crash may undo a rename, and if RocksDB then assigned
// that number again, the old stamps in the file would pass for new ones.
#pragma once

#include <atomic>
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
    explicit Segments(std::filesystem::path dir);

    // From now on RocksDB's new write-ahead logs are segments. `reserve` outlives them.
    void enable(Reserve& reserve);
    [[nodiscard]] bool is_enabled() const;

    [[nodiscard]] std::filesystem::path path_of(std::uint64_t segment) const;
    [[nodiscard]] std::optional<std::uint64_t> first_from(std::uint64_t segment) const;
    void prefetch_from(std::uint64_t segment) const;  // Speeds up a start, for a log of the usual size.
    [[nodiscard]] bool contains(std::uint64_t segment) const { return first_from(segment) == segment; }

    // RocksDB calls these through file_system.h.
    [[nodiscard]] Result<SegmentWriter> begin(std::uint64_t segment);
    void appended(wire::WalPosition end);
    void closed(SegmentWriter writer);
    void flushed(std::uint64_t segment);

    // The log's next record begins at end(), or in a later segment.
    [[nodiscard]] wire::WalPosition end() const;
    // The log must never need these segments again, even after a crash. The newest segment always stays.
    void drop_if(const std::function<bool(std::uint64_t segment)>& is_unneeded);
    void trim_spares();     // Removes all spares but one, in the background.
    void give_up_spares();  // Removes all spares, and refills the reserve with their space.
    void keep_spares(bool keeps) { keeps_spares_ = keeps; }  // If not, no further segment becomes a spare.
    [[nodiscard]] bool keeps_spares() const { return keeps_spares_; }

  private:
    struct Segment {
        bool is_own = false;  // Whether this process has created the segment.
        bool is_flushed = false;
        bool is_dropped = false;
    };
    void retire_unused();

    std::filesystem::path dir_;
    std::atomic<bool> keeps_spares_ = true;
    mutable std::mutex mutex_;
    Reserve* reserve_ = nullptr;  // Null until enable().
    std::map<std::uint64_t, Segment> segments_;
    std::vector<std::uint64_t> spares_;
    // Buffers are reused, because glibc 2.36 cannot fit an aligned block into the hole that an equal one has
    // left. A new buffer for each segment would make the heap grow.
    std::vector<std::unique_ptr<SegmentWriter::Buffer>> idle_buffers_;
    wire::WalPosition end_;
};

}  // namespace kvbus::storage
