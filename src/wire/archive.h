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

constexpr std::chrono::seconds archive_lag_max{10};  // beyond it, the log and doctor warn

struct ArchivedEntry {
    raft::Entry entry;
    std::chrono::milliseconds written{};  // since 1970
    std::uint64_t state_hash = 0;  // of the node's machine after it; so no replay goes astray unnoticed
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

    // Nothing at the end, also when the last entry is cut off: the node may be writing it. Errors, with the
    // place: damaged, unsupported, io.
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
