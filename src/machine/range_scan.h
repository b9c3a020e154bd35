// Reads a range at one revision, in parts. Commands may be applied between parts. Owned by the loop thread.
//
// The scan and its records are valid while the machine lives and is not compacted beyond revision().
#pragma once

#include <cstdint>
#include <vector>

#include "machine/arrange.h"
#include "machine/key_span.h"
#include "machine/machine.h"
#include "machine/zone_map.h"

namespace kvbus::machine {

class Keys;

class RangeScan {
  public:
    // The query has a range end, and outlives the scan. `now` is the revision of the machine.
    RangeScan(const Keys& keys, const RangeQuery& query, Revision now, const AnswerBounds& bounds);
    RangeScan(const RangeScan&) = delete;
    RangeScan& operator=(const RangeScan&) = delete;

    // Visits or sorts about `keys_max` keys, at least one. Returns true once the result is complete.
    bool advance(std::uint64_t keys_max);

    [[nodiscard]] Revision revision() const { return revision_; }
    [[nodiscard]] RangeResult& result() { return result_; }

  private:
    void read_in_order(OwnedSpan span);
    void read_best_first(const OwnedSpan& span);
    void read(const ZoneMap::Piece& piece);
    void add_records(const ZoneMap::Piece& piece, bool is_as_indexed);
    [[nodiscard]] bool is_unchanged(const Zone& zone) const;
    [[nodiscard]] bool needs_more() const { return wants_records_ || !is_counted_; }

    const Keys& keys_;
    Revision revision_;
    AnswerBounds bounds_;
    Arrangement records_;
    RangeResult result_;
    std::vector<OwnedSpan> unread_;  // Used as a stack.
    std::uint64_t budget_ = 0;       // The current part may visit this many more keys.
    bool wants_records_;
    bool is_counted_;  // If false, the count grows with each piece.
    bool may_reorder_ = false;
    bool is_complete_ = false;
};

}  // namespace kvbus::machine
