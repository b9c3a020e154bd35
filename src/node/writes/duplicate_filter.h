// Remembers which copies of forwarded writes a leader has seen in its term. The bus may deliver a late
// duplicate, and a second decision on it could contradict the first reply. Owned by the loop thread.
//
// Invariant: a copy is new at most once. A copy that is too old to be tracked is dropped, as if it were lost.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "base/ids.h"
#include "base/time.h"

namespace kvbus::node {

class DuplicateFilter {
  public:
    // `remembered` must exceed the longest delay of a frame.
    explicit DuplicateFilter(Duration remembered) : remembered_(remembered) {}

    // `origin` identifies the sending process, and is the id of its first copy.
    [[nodiscard]] bool has_seen(Instant now, NodeId from, std::uint64_t origin, std::uint64_t copy);

    // Copies for an earlier term are refused anyway.
    void reset() { senders_.clear(); }

  private:
    struct Sender {
        std::uint64_t next = 0;           // All ids seen are lower.
        std::set<std::uint64_t> missing;  // Ids below `next` that were overtaken or lost.
        Instant heard;
    };
    [[nodiscard]] Sender& sender(Instant now, NodeId from, std::uint64_t origin);

    Duration remembered_;
    std::map<std::pair<NodeId, std::uint64_t>, Sender> senders_;
};

}  // namespace kvbus::node
