// A process that ends with this object, and with this process. One thread at a time.
#pragma once

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include <sys/types.h>

namespace kvbus::client {

class NodeProcess {
  public:
    // The first word is looked up in PATH. KVD_* variables are left out, and the output is appended to `log`.
    NodeProcess(std::vector<std::string> words, const std::string& log);
    ~NodeProcess();
    NodeProcess(const NodeProcess&) = delete;
    NodeProcess& operator=(const NodeProcess&) = delete;

    [[nodiscard]] bool has_ended() const { return has_ended_; }

  private:
    pid_t pid_ = -1;
    std::atomic<bool> has_ended_ = false;
    std::thread parent_;  // the kernel kills the child when the thread that has forked it ends
};

}  // namespace kvbus::client
