// A thread pool for rare blocking work: passwords, administration and snapshots. A thread
// starts when it is first needed. Any thread.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/queues/fair_queue.h"

namespace kvbus::etcd {

class Workers {
  public:
    ~Workers() { stop(); }

    void limit(std::size_t running_max);
    void stop();                      // Waits for the jobs that run. No other job runs afterwards.
    void drop_jobs() { jobs_ = {}; }  // Call it only after all other threads have ended.

    // Hosts are served round-robin. Returns false if the queue is full and has jobs of this host.
    [[nodiscard]] bool add(std::function<void()> job, const std::string& host = {},
                           const std::string& subject = {});

  private:
    void run();

    std::mutex mutex_;
    std::condition_variable changed_;
    FairQueue<std::function<void()>> jobs_;
    std::size_t running_ = 0;
    std::size_t running_max_ = 1;
    bool is_stopping_ = false;
    std::vector<std::thread> threads_;
};

}  // namespace kvbus::etcd
