// The names of a copy's objects, and how they form chains. Pure.
//
//   CLUSTER-FOUNDING/base/INDEX-EPOCH-TIME-REVISION-UPLOADER-start|next-PART-more|last.kvb[.age]
//   CLUSTER-FOUNDING/log/LAST-FIRST-EPOCH-PREVIOUS_EPOCH-TIME-UPLOADER.kva[.age]
//
// The parts of a base, joined, are a backup (wire/backup.h). A segment is one of an archive (wire/archive.h).
// The names alone tell what can be restored, so an uploader without a key can go on and expire objects. Names
// sort by their index, so a list can begin at a base. No two uploaders use the same name.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kvctl/undo/moments.h"
#include "wire/offsite.h"

namespace kvbus::kvctl::offsite {

struct Base {
    wire::LogPlace place;
    Moment time{};  // No write in it is later.
    Revision revision;
    std::uint64_t uploader = 0;
    bool starts_chain = false;  // The uploader knew that no log leads to it.
    bool is_encrypted = false;

    // Facts from the list of objects.
    std::uint64_t parts = 0;  // The parts from 1 to this one exist.
    bool is_complete = false;
    std::uint64_t bytes = 0;
};

struct Segment {
    wire::LogPlace after;  // The entry before its first one.
    wire::LogPlace last;   // All of its entries have this epoch.
    Moment time{};         // of the last entry
    std::uint64_t uploader = 0;
    bool is_encrypted = false;
    std::uint64_t bytes = 0;

    [[nodiscard]] bool continues(wire::LogPlace place) const;
};

[[nodiscard]] std::string folder_of(ClusterId cluster, std::uint64_t founding);  // Ends with /.
[[nodiscard]] bool is_cluster_folder(std::string_view name);
constexpr const char* base_folder = "base/";
constexpr const char* log_folder = "log/";

[[nodiscard]] std::string name_of(const Base& base, std::uint64_t part, bool is_last);
[[nodiscard]] std::string name_of(const Segment& segment);
// The names of exactly the segments and bases that reach beyond `index` sort after this one.
[[nodiscard]] std::string name_bound(Index index);

// Both ignore other names.
[[nodiscard]] std::optional<Segment> parse_segment(std::string_view name);
// Takes the names in their order, and returns whether this one is a base's.
bool add_base_part(std::vector<Base>& bases, std::string_view name, std::uint64_t bytes);

// Of `segments`, which are sorted by their last entries, returns the first that continues from `place`.
[[nodiscard]] const Segment* next_segment(std::span<const Segment> segments, wire::LogPlace place);

// The newest complete base that is not newer than `time`. All that precedes it is needed only for earlier
// times.
[[nodiscard]] const Base* newest_base(std::span<const Base> bases, Moment time = Moment::max());

}  // namespace kvbus::kvctl::offsite
