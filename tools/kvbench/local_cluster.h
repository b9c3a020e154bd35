// Three kvd processes on loopback, children of this process, with their data in a temporary directory. They
// are the only processes that kvbench ever signals, and they end when it does. For the main thread only.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include <sys/types.h>

#include <kvbus/error.h>

namespace kvbus::bench {

class LocalCluster {
  public:
    static constexpr std::size_t size = 3;

    // An empty `kvd` is the one beside this program. The nodes take six ports from `base_port` on.
    LocalCluster(std::string kvd, std::uint16_t base_port);
    ~LocalCluster();  // kills the nodes and removes their data
    LocalCluster(const LocalCluster&) = delete;
    LocalCluster& operator=(const LocalCluster&) = delete;

    Result<void> start();
    void signal(std::size_t node, int number) const;
    Result<void> restart(std::size_t node);  // whether it is dead, stopped or running
    Result<void> check_running();            // the error has the last log line of a node that has ended

    [[nodiscard]] std::vector<std::string> urls() const;  // for clients, by node

  private:
    [[nodiscard]] std::string url(std::size_t port_offset) const;
    [[nodiscard]] std::string log_path(std::size_t node) const;
    [[nodiscard]] std::vector<std::string> command(std::size_t node) const;
    void kill_and_reap(std::size_t node);

    std::string kvd_;
    std::uint16_t base_port_;
    std::string directory_;
    std::array<pid_t, size> pids_{};  // 0 once reaped; until then the kernel gives a pid to no other process
};

}  // namespace kvbus::bench
