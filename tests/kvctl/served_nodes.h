// Real nodes behind pipes, for the parts of kvctl that make blocking calls. The nodes run on a thread of
// their own, by a simulated clock, and a test may refuse any request.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "kvctl/command.h"
#include "unit/node/fake_ports.h"

namespace kvbus::kvctl {

class ServedNodes {
  public:
    // Runs on the nodes' thread. An error replaces the node's reply.
    using Intercept = std::function<std::optional<Error>(int node, const wire::Request&)>;

    explicit ServedNodes(int size = 1, node::Config config = {});
    ~ServedNodes();
    ServedNodes(const ServedNodes&) = delete;
    ServedNodes& operator=(const ServedNodes&) = delete;

    // These go straight to the leader, and return its revision afterwards.
    Revision apply(machine::Change change);
    Revision put(std::string_view key, std::string_view value) { return apply(machine::Put{key, value}); }
    Revision remove(std::string_view key) { return apply(machine::Delete{.key = key}); }
    Revision compact() { return apply(machine::Compact{.revision = status().header.revision}); }

    void pass(Duration time);
    void let_clock_run() { is_clock_running_ = true; }  // Otherwise only pass() advances it.
    void intercept(Intercept given);

    [[nodiscard]] wire::NodeStatus status();
    [[nodiscard]] std::uint64_t state_hash();

    Globals globals;  // Its endpoints are those of all nodes.
    std::unique_ptr<Client> client;

  private:
    struct Connection {
        int node = 0;
        std::shared_ptr<FramePipe> pipe;
    };

    std::shared_ptr<FramePipe> dial(const std::string& url);
    void serve(const std::stop_token& stop);
    void pass_on(std::size_t connection, const std::string& frame);

    std::mutex mutex_;
    node::testing::Cluster cluster_;
    Intercept intercept_;
    std::vector<Connection> connections_;
    std::atomic<bool> is_clock_running_ = false;
    const std::shared_ptr<Wake> wake_ = std::make_shared<Wake>();
    std::jthread server_;
};

// Waits for what other threads do. Only a hang reaches its deadline.
void await(const std::function<bool()>& is_done);

}  // namespace kvbus::kvctl
