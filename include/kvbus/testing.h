// A throwaway node for your own tests: a real kvd on a free port of loopback, with an empty temporary
// directory.
//
//     auto node = kvbus::TestNode::start();
//     if (!node.ok()) return fail(node.error());
//     kvbus::Client client({.endpoints = {node->endpoint()}});
//
// Any number of them may run at once, also in different processes.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <kvbus/error.h>

namespace kvbus {

struct TestNodeOptions {
    std::string program{};                      // empty: the variable KVBUS_KVD, or else kvd in PATH
    std::vector<std::string> flags{};           // extra flags for kvd, such as "--history-revisions=10"
    std::chrono::milliseconds timeout{30'000};  // for each start
};

// One thread at a time. The node ignores KVD_* variables. Destroying this kills the node and deletes its
// data; the node also ends when this process does.
class TestNode {
  public:
    // Returns once the node takes writes. Errors: io, with the end of the node's log; timeout.
    [[nodiscard]] static Result<TestNode> start(TestNodeOptions options = {});
    TestNode(TestNode&&) noexcept;
    TestNode& operator=(TestNode&&) noexcept;
    ~TestNode();

    [[nodiscard]] const std::string& endpoint() const;  // for ClientOptions::endpoints
    [[nodiscard]] std::string log() const;

    void kill();  // Simulates a crash, and keeps the data.
    // Restarts with the same endpoint and data, with or without an earlier kill(). Errors: those of start().
    Result<void> restart();

  private:
    struct State;
    explicit TestNode(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

}  // namespace kvbus
