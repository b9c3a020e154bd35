// The files of an archive: the entries that one node has applied, each with the time of day (PROTOCOL.md,
// 15). A segment is a file of entries that follow each other. Pure; reading takes the memory of one entry.
#pragma once

#include <chrono>
#include <cstdint>
#include <istream>
#include <optional>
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
    std::uint64_t state_hash = 0;         // A replay verifies its state against this hash after the entry.
};

struct SegmentName {
    ClusterId cluster;
    Index first;
    friend auto operator<=>(const SegmentName&, const SegmentName&) = default;  // NOLINT(*-use-nullptr)
};
[[nodiscard]] std::string text_of(const SegmentName& name);  // CLUSTER-FIRST.kva
[[nodiscard]] std::optional<SegmentName> segment_name_of(std::string_view file);

void append_archived(std::string& out, ClusterId cluster, const ArchivedEntry& archived);

// `in` outlives it.
class SegmentReader {
  public:
    SegmentReader(std::istream& in, SegmentName name) : in_(in), cluster_(name.cluster), next_(name.first) {}

    // Returns nothing at the end, or at a partial entry that the member may still be writing. Errors name the
    // offset: damaged, unsupported, io.
    [[nodiscard]] Result<std::optional<ArchivedEntry>> next();

  private:
    [[nodiscard]] bool read(std::size_t size);
    [[nodiscard]] Result<std::optional<ArchivedEntry>> end() const;
    [[nodiscard]] Error damaged(std::string_view what) const;

    std::istream& in_;
    ClusterId cluster_;
    Index next_;
    std::uint64_t offset_ = 0;
    std::string bytes_;
};

}  // namespace kvbus::wire
