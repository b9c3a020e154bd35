// A cluster of real kvd processes on loopback ports of its own, each with its data and its log in the test's
// directory: started, killed, paused and watched from here. One thread; it must outlive the processes.
// A node may end by itself only if the test waits for that, or has removed it. Otherwise the next start, kill
// or stop of that node throws Failure, or the destructor records a failure in the test's directory.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"
#include "system/harness/ports.h"
#include "system/harness/process.h"
#include "system/harness/test_dir.h"
#include "system/harness/wait.h"

namespace kvbus::harness {

// The programs under test: those of this build, or what the variables KVBUS_TEST_KVD and KVBUS_TEST_KVCTL
// name.
[[nodiscard]] std::string kvd_path();
[[nodiscard]] std::string kvctl_path();

struct ClusterOptions {
    int nodes = 3;
    std::string host = {};                      // by which the nodes tell where they are; empty: an address
    int joiners = 0;                            // further ones, that join when they are started
    std::vector<std::string> flags = {};        // of every node, on top of those that make it a node
    std::vector<std::string> environment = {};  // of every node, NAME=VALUE
    std::uint16_t first_port = 0;               // 0: any free ones; else this one and those that follow
};

struct Leader {
    int node = 0;
    std::uint64_t term = 0;
};

class Cluster {
  public:
    // Starts nothing yet. `dir` must outlive it.
    explicit Cluster(const TestDir& dir, ClusterOptions options = {});
    ~Cluster();

    // Nodes are numbered from 0; node i is called n(i+1).
    [[nodiscard]] int size() const { return static_cast<int>(nodes_.size()); }
    [[nodiscard]] static std::string name(int node) { return "n" + std::to_string(node + 1); }
    [[nodiscard]] std::string client_url(int node) const { return at(node).client.url(); }
    [[nodiscard]] std::uint16_t client_port(int node) const { return at(node).client.number(); }
    [[nodiscard]] std::string peer_url(int node) const { return at(node).peer.url(); }
    [[nodiscard]] std::uint16_t peer_port(int node) const { return at(node).peer.number(); }
    [[nodiscard]] std::filesystem::path data_dir(int node) const { return at(node).data_dir; }
    void set_data_dir(int node, std::filesystem::path data_dir) { at(node).data_dir = std::move(data_dir); }
    void set_program(int node, std::string kvd) { at(node).program = std::move(kvd); }  // from its next start
    // From the next starts on, in place of --initial-cluster: a flag that takes the same, or none.
    void set_members_flag(std::string flag) { members_flag_ = std::move(flag); }
    // On top of what all nodes have.
    void set_environment(int node, std::vector<std::string> environment) {
        at(node).environment = std::move(environment);
    }
    [[nodiscard]] std::filesystem::path log(int node) const { return dir_ / (name(node) + ".log"); }
    [[nodiscard]] CommandLine command(int node) const;
    [[nodiscard]] std::vector<std::string> endpoints() const;  // all client URLs
    [[nodiscard]] std::string endpoint_list() const;           // the same with commas between

    void start(int node);
    void start_all();  // but joiners, and waits until they serve
    void kill(int node) { kill(std::vector{node}); }
    void kill(const std::vector<int>& nodes);  // kill -9, all at once; returns when they are gone
    Ending stop(int node);                     // SIGTERM; throws Failure unless the status is 0
    void pause(int node);                      // SIGSTOP
    void resume(int node);                     // SIGCONT
    Ending wait_for_ending(int node);          // of a node that ends by itself
    // Restarts the founders one by one with an election timeout that no test waits for. From then on a
    // leader is replaced only when its process ends, however slow the machine is.
    void disable_election_timeout();
    [[nodiscard]] bool runs(int node);
    // And was neither killed nor stopped since; it may have ended by itself.
    [[nodiscard]] bool was_started(int node) const { return at(node).process != nullptr; }
    [[nodiscard]] pid_t pid(int node) const { return at(node).process->pid(); }  // of one that was started

    [[nodiscard]] Result<EndpointStatus> status(int node);

    // Throws Failure when a node that was started, and neither killed nor stopped since, has ended.
    void must_run(int node);

    // Throw Failure when they last longer than `patience`, or when a node that they wait for has ended.
    void wait_until_serving(int node);
    void wait_until_connected(int node);  // to the leader, in both directions
    Leader wait_for_leader();             // among the nodes that run and are not paused
    void wait_until_caught_up(int node);  // has applied what was committed anywhere when this was called
    // Until a joiner is a member that votes. `meanwhile` is called again and again.
    void wait_until_voting(
        int node, const std::function<void()>& meanwhile = [] {});
    void wait_for_newest_level(int node);
    // A new node upgrades its data directory when it serves already, and gives back some 90 MiB at the end.
    void wait_for_upgraded_directory(int node);
    void wait_for_agreement();  // all that run: same applied index, same state hash

  private:
    struct Node {
        Port client;
        Port peer;
        std::filesystem::path data_dir;
        std::string program = kvd_path();
        std::vector<std::string> environment{};
        std::string joins{};  // the client URL of the node through which it does
        std::unique_ptr<Process> process{};
        bool paused = false;
    };
    [[nodiscard]] Node& at(int node) { return nodes_.at(static_cast<std::size_t>(node)); }
    [[nodiscard]] const Node& at(int node) const { return nodes_.at(static_cast<std::size_t>(node)); }
    [[nodiscard]] std::string advertised(const Port& port) const;
    [[nodiscard]] bool answers(int node) { return runs(node) && !at(node).paused; }
    [[nodiscard]] std::unique_ptr<Process> release(int node);
    [[nodiscard]] bool was_removed(int node, const Ending& ending) const;
    [[nodiscard]] std::string unexpected_ending(int node);  // empty if there was none
    void require_no_unexpected_ending(int node);

    const TestDir& dir_;
    ClusterOptions options_;
    std::vector<Node> nodes_;
    std::string members_flag_ = "--initial-cluster";
    std::unique_ptr<Client> observer_;
};

}  // namespace kvbus::harness
