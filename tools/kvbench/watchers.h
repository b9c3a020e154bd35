// The receiving side of Workload::watch: many watches of the load's prefix, on connections of their own.
// An operation is one event at one watcher. Its latency runs from the start of the put to the delivery.
// One thread owns it.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "kvbench/meter.h"
#include "kvbench/plan.h"

namespace kvbus::bench {

class Watchers {
  public:
    // Each watcher gets the changes after the revision `after`. The window outlives it.
    Watchers(const Plan& plan, std::uint32_t count, Revision after, Window& window);
    ~Watchers();
    Watchers(const Watchers&) = delete;
    Watchers& operator=(const Watchers&) = delete;

    [[nodiscard]] std::uint64_t missing(std::uint64_t puts) const;  // events of so many puts yet to arrive

    // Ends the watches. An event that is missing, repeated or out of order is an error.
    [[nodiscard]] Tally finish(std::uint64_t puts);

  private:
    struct Group;
    std::uint32_t count_;
    std::vector<std::unique_ptr<Group>> groups_;  // one for each connection
    std::vector<Watch> watches_;
};

}  // namespace kvbus::bench
