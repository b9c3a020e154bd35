#include "etcd/workers.h"

#include <utility>

#include <pthread.h>

namespace kvbus::etcd {
namespace {

constexpr int worker_count = 4;
constexpr std::size_t waiting_jobs_max = 1024;  // five seconds of logins, on four cores

}  // namespace

Workers::Workers() {
    for (int i = 0; i < worker_count; ++i)
        threads_.emplace_back([this] { run(); });
}

Workers::~Workers() {
    {
        const std::lock_guard lock(mutex_);
        is_stopping_ = true;
    }
    changed_.notify_all();
    for (std::thread& thread : threads_)
        thread.join();
}

bool Workers::add(std::function<void()> job) {
    const std::lock_guard lock(mutex_);
    if (jobs_.size() >= waiting_jobs_max) return false;
    jobs_.push_back(std::move(job));
    changed_.notify_one();
    return true;
}

void Workers::run() {
    pthread_setname_np(pthread_self(), "worker");
    for (;;) {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return is_stopping_ || !jobs_.empty(); });
        if (is_stopping_) return;
        const std::function<void()> job = std::move(jobs_.front());
        jobs_.pop_front();
        lock.unlock();
        job();
    }
}

}  // namespace kvbus::etcd
