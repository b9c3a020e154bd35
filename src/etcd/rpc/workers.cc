#include "etcd/rpc/workers.h"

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

bool Workers::add(std::function<void()> job, const std::string& host, const std::string& subject) {
    const std::lock_guard lock(mutex_);
    if (jobs_.size() >= waiting_jobs_max && jobs_.has_host(host)) return false;
    jobs_.push(host, subject, std::move(job));
    changed_.notify_one();
    return true;
}

void Workers::run() {
    pthread_setname_np(pthread_self(), "worker");
    for (;;) {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return is_stopping_ || jobs_.size() > 0; });
        if (is_stopping_) return;
        const std::function<void()> job = jobs_.pop();
        lock.unlock();
        job();
    }
}

}  // namespace kvbus::etcd
