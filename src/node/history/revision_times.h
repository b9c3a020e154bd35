// Records when this node applied each revision since it caught up. The times are local, and not stored. Pure.
//
// Invariant: a span covers at most 100 ms or 1 % of its age, so the number of spans grows logarithmically.
#pragma once

#include <cstddef>
#include <vector>

#include "base/time.h"
#include "wire/timeline.h"

namespace kvbus::node {

class RevisionTimes {
  public:
    static constexpr std::size_t spans_max = 4096;  // Enough for ten years.

    void note(Instant now, Revision current) {
        if (spans_.empty() || current > spans_.back().last) add(now, current);
    }
    [[nodiscard]] wire::Timeline timeline(Instant now) const;

  private:
    struct Span {
        Revision last;
        Instant begin;
        Instant end;
    };
    void add(Instant now, Revision current);
    void merge_old_spans(Instant now);

    std::vector<Span> spans_;
};

}  // namespace kvbus::node
