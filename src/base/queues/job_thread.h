// Runs jobs in their order on a thread of its own, which starts with the first of them. Any thread may post.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

#include <pthread.h>

#include "base/time.h"

namespace kvbus {

class JobThread {
  public:
    using Job = std::function<void()>;
    // Called on the thread: `job` runs whenever no other has come within `timeout()`.
    struct Idle {
        std::function<Duration()> timeout = [] { return std::chrono::hours{24}; };
        Job job = [] {};
    };

    explicit JobThread(const char* name) : name_(name) {}
    JobThread(const char* name, Idle idle) : name_(name), idle_(std::move(idle)) {}

    void post(Job job) {
        const std::lock_guard lock(mutex_);
        jobs_.push_back(std::move(job));
        changed_.notify_all();
        if (!std::exchange(has_started_, true))
            thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
    }

    // The running job counts too.
    [[nodiscard]] std::size_t backlog() const {
        const std::lock_guard lock(mutex_);
        return jobs_.size();
    }

    void wait_until_idle() {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [&] { return jobs_.empty(); });
    }

    // Runs the queued jobs and ends a thread that has started, as the destructor does. It never starts again.
    void finish() { thread_ = {}; }

  private:
    void run(const std::stop_token& stop) {
        pthread_setname_np(pthread_self(), name_);
        while (true) {
            const Duration timeout = idle_.timeout();
            std::unique_lock lock(mutex_);
            const bool has_job = changed_.wait_for(lock, stop, timeout, [&] { return !jobs_.empty(); });
            if (!has_job && stop.stop_requested()) return;
            if (!has_job) jobs_.push_back(idle_.job);
            Job job = std::move(jobs_.front());
            lock.unlock();
            std::exchange(job, {})();
            lock.lock();
            jobs_.pop_front();
            changed_.notify_all();
        }
    }

    const char* name_;
    const Idle idle_;
    mutable std::mutex mutex_;
    std::condition_variable_any changed_;
    std::deque<Job> jobs_;
    bool has_started_ = false;
    std::jthread thread_;
};

}  // namespace kvbus
