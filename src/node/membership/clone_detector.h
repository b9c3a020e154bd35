// Detects two processes with one member's identity, as after a machine was cloned. Both vote, and each
// acknowledges entries that the other lacks, so writes can be lost. Owned by the loop thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <kvbus/types.h>

#include "base/log.h"
#include "base/time.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class CloneDetector {
  public:
    void greeted(Instant now, NodeId from, const wire::Greeting& greeting);

    // The address of such a member must be ignored, because its processes would overwrite each other's.
    [[nodiscard]] bool runs_twice(Instant now, NodeId node) const { return !places(now, node).empty(); }

    // Returns a rate-limited warning while `node` runs twice.
    [[nodiscard]] std::optional<std::string> warning(Instant now, NodeId node);

  private:
    struct Process {
        NodeId node;
        std::uint64_t id = 0;
        std::string name;
        std::string place;
        Instant first;  // Times of the first and the latest greeting.
        Instant last;
    };
    [[nodiscard]] std::vector<std::string> places(Instant now, NodeId node) const;

    std::vector<Process> heard_;
    LogGate gate_{std::chrono::minutes{1}};
};

}  // namespace kvbus::node
