// The writes that their clients have cancelled in this iteration. They are looked for together, since each
// search visits all writes that wait. Owned by the loop thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "node/pending.h"

namespace kvbus::node {

class Cancellations {
  public:
    void add(const Route& route, std::uint64_t request) { addresses_.emplace(request, route.address); }
    [[nodiscard]] bool empty() const { return addresses_.empty(); }

    [[nodiscard]] bool contains(const Requester& requester) const {
        if (requester.forwarded_by || requester.is_this_node()) return false;
        const auto [first, last] = addresses_.equal_range(requester.id);
        return std::any_of(first, last,
                           [&](const auto& each) { return each.second == requester.route.address; });
    }

  private:
    std::multimap<std::uint64_t, Blob> addresses_;  // by request id
};

}  // namespace kvbus::node
