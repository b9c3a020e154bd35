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

    [[nodiscard]] std::string json() const;  // Returns the last minutes in kvsim's format. Any thread.

  private:
    struct Watched {
        std::string endpoint;
        NodeId id;  // none until it has answered
        recording::Node seen;
    };
    void watch(const std::stop_token& stop);
    void find_members();
    void poll_nodes();
    [[nodiscard]] recording::Node view_of(const Watched& node, const Result<EndpointStatus>& status) const;

    Client client_;
    Instant begin_;
    std::vector<Watched> nodes_;   // owned by the thread
    std::vector<Member> members_;  // owned by the thread; empty until a node has listed the members
    recording::Narrator narrator_;

    mutable std::mutex mutex_;  // Guards the next two members.
    recording::Recording recording_;
    std::size_t node_count_;

    std::jthread thread_;  // Declared last, because it uses the other members.
};

}  // namespace kvbus::lab
