// When this node has applied which revisions, since it caught up. Local to the node, and not stored. Pure.
//
// Always true: a span is at most 100 ms long, or a hundredth of its age; so their number grows with the
// logarithm of the uptime.
#pragma once

#include <cstddef>
#include <vector>

#include "base/time.h"
#include "wire/timeline.h"

namespace kvbus::node {

class RevisionTimes {
  public:
    static constexpr std::size_t spans_max = 4096;  // holds for ten years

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
