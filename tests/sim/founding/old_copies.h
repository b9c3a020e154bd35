// The fault in which some nodes start from old copies of their disks, and are a majority together with a node
// that has lagged since the copies were made. One thread.
//
// A second run of the same plan, up to this moment, provides the copies and the lagging node. Both runs go on
// with their own clients and checks. Then the nodes that have only one of the two histories meet, so an entry
// that crosses in either direction is a violation, and so is a meeting without the alarm SPLIT.
#pragma once

#include <memory>
#include <set>

#include "sim/cluster.h"

namespace kvbus::sim {

class World;

class OldCopies {
  public:
    explicit OldCopies(Cluster& first);
    ~OldCopies();

    void begin(Random& dice, Duration lasts);  // Only the first call in a run has an effect.

  private:
    void fork(Random& dice);
    void meet(Instant until);
    void connect(Cluster& senders, Cluster& receivers);
    void step(Instant meeting, Instant until);
    void end();

    Cluster& first_;
    std::unique_ptr<World> second_;
    bool has_begun_ = false;
    bool have_met_ = false;
    NodeId lagging_;
    std::set<NodeId> copied_;
};

}  // namespace kvbus::sim
