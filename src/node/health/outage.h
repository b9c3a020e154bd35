// Periodically reports which peers a member hears while it cannot serve. Owned by the loop thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <kvbus/types.h>

#include "base/time.h"

namespace kvbus::node {

class Outage {
  public:
    void heard(Instant now, NodeId from);

    [[nodiscard]] Instant last_heard(NodeId from) const {
        return heard_.contains(from) ? heard_.at(from) : Instant{};
    }

    [[nodiscard]] bool is_report_due(Instant now, bool serves);
    [[nodiscard]] Instant deadline() const { return next_; }

    // Returns text such as "for 12 s; it hears n2, and nothing from n3 (tcp://10.0.0.3:4371)".
    [[nodiscard]] std::string describe(Instant now, NodeId self, const std::vector<Member>& members) const;

  private:
    std::map<NodeId, Instant> heard_;
    Instant since_{};
    Instant next_ = never;  // `never` while the member serves.
};

}  // namespace kvbus::node
