// When a node cannot serve, its log says every now and then what is in the way: that is where people look at
// night. Owned by the loop thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <kvbus/types.h>

#include "base/time.h"

namespace kvbus::node {

class Outage {
  public:
    void heard(Instant now, NodeId from);  // one of its cluster

    [[nodiscard]] Instant last_heard(NodeId from) const {
        return heard_.contains(from) ? heard_.at(from) : Instant{};
    }

    // To be asked in each turn; true when it is time to say something.
    [[nodiscard]] bool is_report_due(Instant now, bool serves);
    [[nodiscard]] Instant deadline() const { return next_; }

    // "for 12 s; it hears n2, and nothing from n3 (tcp://10.0.0.3:4371)". `members`: this node included.
    [[nodiscard]] std::string describe(Instant now, NodeId self, const std::vector<Member>& members) const;

  private:
    std::map<NodeId, Instant> heard_;
    Instant since_{};
    Instant next_ = never;  // while it serves there is nothing to say
};

}  // namespace kvbus::node
