#include "etcd/rpc/workers.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include <pthread.h>

#include "base/hash.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t waiting_jobs_max = 1024;  // Four cores hash this many passwords in five seconds.

}  // namespace

void Workers::limit(std::size_t running_max) {
    const std::lock_guard lock(mutex_);
    running_max_ = running_max;
}

void Workers::stop() {
    {
        const std::lock_guard lock(mutex_);
        is_stopping_ = true;
    }
    changed_.notify_all();
    for (std::thread& thread : threads_)
        if (thread.joinable()) thread.join();
}

bool Workers::add(std::function<void()> job, const std::string& host, const std::string& subject) {
    const std::lock_guard lock(mutex_);
    const Flow flow{hash_bytes(host), hash_bytes(subject)};
    if (jobs_.size() >= waiting_jobs_max && jobs_.has_host(flow.host)) return false;
    try {
        if (!is_stopping_ && threads_.size() < std::min(running_ + jobs_.size() + 1, running_max_))
            threads_.emplace_back([this] { run(); });
    } catch (const std::system_error&) {
        if (threads_.empty()) return false;
    }
    jobs_.push(flow, decltype(jobs_)::turn_cost, std::move(job));
    changed_.notify_one();
    return true;
}

void Workers::run() {
    pthread_setname_np(pthread_self(), "worker");
    for (std::unique_lock lock(mutex_);; --running_) {
        changed_.wait(lock, [this] { return is_stopping_ || (!jobs_.empty() && running_ < running_max_); });
        if (is_stopping_) return;
        ++running_;
        std::function<void()> job = jobs_.pop();
        lock.unlock();
        std::exchange(job, {})();
        lock.lock();
    }
}

}  // namespace kvbus::etcd
