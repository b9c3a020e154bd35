// Gathers pieces of a member's log into the plain text of a segment. Pure.
#pragma once

#include <string>
#include <utility>

#include "compression/zstd.h"
#include "kvctl/offsite/layout.h"

namespace kvbus::kvctl::offsite {

class SegmentBuilder {
  public:
    SegmentBuilder(ClusterId cluster, wire::LogPlace after) : cluster_(cluster), segment_{after, after} {}

    // The piece follows last(), and has the segment's epoch unless that is empty. It has arrived at `now`.
    void add(const wire::LogPiece& piece, Moment now);
    // Returns the segment with its bytes, and begins the next one.
    [[nodiscard]] std::pair<Segment, std::string> take();

    [[nodiscard]] wire::LogPlace last() const { return segment_.last; }
    [[nodiscard]] bool empty() const { return segment_.last.index == segment_.after.index; }
    [[nodiscard]] std::size_t bytes() const { return compressed_.size(); }

  private:
    void compress_batch();

    ClusterId cluster_;
    Segment segment_;
    std::string compressed_;
    std::string batch_;
    Compressor compressor_;
};

}  // namespace kvbus::kvctl::offsite
