// The fault in which a majority of the founders starts with empty disks, founds the cluster again, and then
// meets the other nodes. The second founding is a whole simulation with clients and checks of its own, so an
// entry that crosses in either direction is a violation. Afterwards the founders get their disks back. One
// thread.
#pragma once

#include <memory>
#include <set>

#include "sim/cluster.h"

namespace kvbus::sim {

class SecondFounding {
  public:
    explicit SecondFounding(Cluster& first) : first_(first) {}

    void begin(Random& dice, Duration lasts);

  private:
    void connect(Cluster& senders, Cluster& receivers);
    void step(Instant until);
    void end();

    Cluster& first_;
    std::unique_ptr<Cluster> second_;
    std::set<NodeId> emptied_;
};

}  // namespace kvbus::sim
