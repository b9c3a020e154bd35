// A real cluster as a recording that grows: a thread asks each node for its status, four times a second. It
// only reads. Nodes are numbered in the order of their endpoints, and members that join get further numbers.
#pragma once

#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"
#include "recording/narrator.h"
#include "recording/recording.h"

namespace kvbus::lab {

class LiveCluster {
  public:
    explicit LiveCluster(const std::vector<std::string>& endpoints);

    [[nodiscard]] std::string json() const;  // of the last minutes, as a run of the simulator; any thread

  private:
    struct Watched {
        std::string endpoint;
        NodeId id;  // none until it has answered
        recording::Node seen;
    };
    void watch(const std::stop_token& stop);
    void find_members();
    void look();
    [[nodiscard]] recording::Node view_of(const Watched& node, const Result<EndpointStatus>& status) const;

    Client client_;
    Instant begin_;
    std::vector<Watched> nodes_;   // the thread's own
    std::vector<Member> members_;  // the same; empty until a node has told them
    recording::Narrator narrator_;

    mutable std::mutex mutex_;  // for these two
    recording::Recording recording_;
    std::size_t node_count_;

    std::jthread thread_;  // the last member: it uses the others
};

}  // namespace kvbus::lab
