// Threads for what blocks and is rare: passwords, administration, snapshots, and ranges in parts.
// Any thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace kvbus::etcd {

class Workers {
  public:
    Workers();
    ~Workers();  // waits for the jobs that run, and drops the others

    [[nodiscard]] bool add(std::function<void()> job);  // false: too many wait

  private:
    void run();

    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<std::function<void()>> jobs_;
    bool is_stopping_ = false;
    std::vector<std::thread> threads_;
};

}  // namespace kvbus::etcd
