// Threads for what blocks and is rare: passwords, administration, snapshots, and ranges in parts.
// Any thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "etcd/rpc/fair_queue.h"

namespace kvbus::etcd {

class Workers {
  public:
    Workers();
    ~Workers();  // waits for the jobs that run, and drops the others

    // Senders take turns. False: too many jobs wait, some of them from this host.
    [[nodiscard]] bool add(std::function<void()> job, const std::string& host = {},
                           const std::string& subject = {});

  private:
    void run();

    std::mutex mutex_;
    std::condition_variable changed_;
    FairQueue<std::function<void()>> jobs_;
    bool is_stopping_ = false;
    std::vector<std::thread> threads_;
};

}  // namespace kvbus::etcd
