// All members of a cluster. A MemberList has only those that hold data, since clients use no others.
#pragma once

#include <algorithm>
#include <vector>

#include <kvbus/client.h>

namespace kvbus::client {

struct Roster : MemberList {
    std::vector<NodeId> witnesses{};  // Members that only vote, and have no client URLs.

    [[nodiscard]] bool is_witness(NodeId member) const { return std::ranges::count(witnesses, member) > 0; }
};

}  // namespace kvbus::client
