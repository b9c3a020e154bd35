// When a node has applied which revisions. Plain data.
#pragma once

#include <chrono>
#include <vector>

#include <kvbus/types.h>

namespace kvbus::wire {

// With either field, the spans come from the history on disk, and there are none if it lacks that time.
struct TimelineRequest {
    Revision from{};                  // The spans begin with the one of this revision.
    std::chrono::milliseconds age{};  // The only span names the revision that was current so long ago.
};

// The revisions after those of the previous span, up to `last`. The first span only says that the node had
// `last` when its timeline began.
struct RevisionSpan {
    Revision last;
    std::chrono::milliseconds first_age{};  // Ages count back from the reply.
    std::chrono::milliseconds last_age{};

    friend bool operator==(const RevisionSpan&, const RevisionSpan&) = default;
};

struct Timeline {
    Header header{};
    std::vector<RevisionSpan> spans{};  // Sorted oldest first, and empty while the node has not caught up.
};

}  // namespace kvbus::wire
