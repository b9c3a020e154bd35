// The files of an archive: the entries that one node has applied, each with the time of day (PROTOCOL.md,
// 15). A segment is a file of entries that follow each other. Pure; reading takes the memory of one batch.
#pragma once

#include <chrono>
#include <cstdint>
#include <istream>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "raft/types.h"

namespace kvbus::wire {

constexpr std::chrono::seconds archive_lag_max{10};  // Beyond this lag, the log and doctor warn.

struct ArchivedEntry {
    raft::Entry entry;
    std::chrono::milliseconds written{};  // since 1970
    std::uint64_t state_hash = 0;         // A replay verifies its state after the entry with it; 0: unknown.
};

struct SegmentName {
    ClusterId cluster;
    Index first;
    friend auto operator<=>(const SegmentName&, const SegmentName&) = default;  // NOLINT(*-use-nullptr)
};
[[nodiscard]] std::string text_of(const SegmentName& name);  // CLUSTER-FIRST.kva
[[nodiscard]] std::optional<SegmentName> segment_name_of(std::string_view file);

void append_archived(std::string& out, ClusterId cluster, const ArchivedEntry& archived);

// From level_compression on, a zstd frame may stand for consecutive results of append_archived().
void append_compressed(std::string& out, ClusterId cluster, std::string_view frame, std::size_t plain_bytes);
// A batch ends with the entry that reaches this size.
constexpr std::size_t archive_batch_bytes = 1 << 20;

// `in` outlives it.
class SegmentReader {
  public:
    // As in compression/zstd.h, on which the client library does not depend.
    using Decompress = std::optional<std::string> (*)(std::string_view frame, std::size_t plain_bytes);
    SegmentReader(std::istream& in, SegmentName name, Decompress decompress)
        : in_(in), cluster_(name.cluster), next_(name.first), decompress_(decompress) {}

    // Returns nothing at the end, or at a partial entry that the member may still be writing. Errors name the
    // offset: damaged, unsupported, io.
    [[nodiscard]] Result<std::optional<ArchivedEntry>> next();

  private:
    [[nodiscard]] Result<bool> read_record(std::istream& from);  // Returns false at the end.
    [[nodiscard]] Result<void> open_batch(std::string_view frame, std::size_t plain_bytes);
    [[nodiscard]] bool read(std::istream& from, std::size_t size);
    [[nodiscard]] Error damaged(std::string_view what) const;

    std::istream& in_;
    ClusterId cluster_;
    Index next_;
    Decompress decompress_;
    std::uint64_t offset_ = 0;  // Of the record that is being read; that may be a batch.
    std::uint64_t next_offset_ = 0;
    std::string bytes_;
    std::istringstream batch_;
};

}  // namespace kvbus::wire
