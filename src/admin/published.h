// What the loop thread of a node has published for the HTTP thread. A page never asks the loop, so it costs
// the loop nothing, and is answered while the loop is stalled.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include <kvbus/status.h>

#include "base/time.h"
#include "node/health.h"
#include "wire/node_status.h"

namespace kvbus::admin {

constexpr Duration report_interval = std::chrono::seconds{1};
constexpr Duration charted_time = std::chrono::minutes{5};

struct Sample {  // A sample covers the time since the previous one.
    Instant at;
    double writes_per_second = 0;  // of the whole cluster, as this node applies them
    double requests_per_second = 0;
    double p99_ms = 0;  // 0: there was no request
};

struct Report {
    Instant at;
    wire::NodeStatus status;
    Instant disk_moved;
    std::vector<Sample> samples;  // the oldest first
};

// Owned by the loop thread.
class Reporter {
  public:
    [[nodiscard]] std::shared_ptr<const Report> report(Instant now, wire::NodeStatus status,
                                                       Instant disk_moved);

  private:
    std::vector<Sample> samples_;
    Latencies served_;
    std::uint64_t writes_ = 0;
    Instant sampled_ = never;
};

class Published {
  public:
    std::atomic<node::Health> health = node::Health::starting;
    std::atomic<bool> is_public = true;  // If false, only health and version are served.

    // Never blocks. Returns false if a reader holds the lock.
    [[nodiscard]] bool offer(std::shared_ptr<const Report> report);
    [[nodiscard]] std::shared_ptr<const Report> report() const;  // none while the node starts

  private:
    mutable std::mutex mutex_;
    std::shared_ptr<const Report> report_;
};

}  // namespace kvbus::admin
