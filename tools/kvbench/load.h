// Operations against a cluster, as a Plan describes them, over all of its connections. One thread owns a Load
// and calls its members.
#pragma once

#include <cstdint>
#include <future>
#include <memory>
#include <vector>

#include "kvbench/meter.h"
#include "kvbench/plan.h"
#include "kvbench/worker.h"

namespace kvbus::bench {

class Load {
  public:
    Load(Plan plan, Window& window);  // the window outlives it
    ~Load();                          // waits for the operations in flight
    Load(const Load&) = delete;
    Load& operator=(const Load&) = delete;

    void start();
    void stop();

    // Waits until the operations have run out, which they do after stop() or, for Workload::load, by
    // themselves. False when they have not within `patience`.
    [[nodiscard]] bool drained(Duration patience);

    [[nodiscard]] std::uint64_t completed() const;  // successes so far, in the window or not
    [[nodiscard]] Tally finish();                   // stops, and waits for the operations in flight

  private:
    Source source_;
    std::vector<std::unique_ptr<Worker>> workers_;
    std::vector<std::future<void>> drained_;  // of each started worker
};

}  // namespace kvbus::bench
