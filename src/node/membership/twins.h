// Notices a member that runs twice, as after its machine was cloned: two processes with one identity and one
// past. Each votes, and acknowledges entries that the other does not have, so that writes can be lost. Owned
// by the loop thread.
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

class Twins {
  public:
    void greeted(Instant now, NodeId from, const wire::Greeting& greeting);

    // What either says of its address would be taken back by the other.
    [[nodiscard]] bool runs_twice(Instant now, NodeId node) const { return !places(now, node).empty(); }

    // What an operator has to know of `node`, now and then while it runs twice.
    [[nodiscard]] std::optional<std::string> warning(Instant now, NodeId node);

  private:
    struct Process {
        NodeId node;
        std::uint64_t id = 0;
        std::string name;  // of the member
        std::string place;
        Instant first;  // heard, as the next
        Instant last;
    };
    [[nodiscard]] std::vector<std::string> places(Instant now, NodeId node) const;

    std::vector<Process> heard_;  // lately
    LogGate gate_{std::chrono::minutes{1}};
};

}  // namespace kvbus::node
