// Admission control: limits the number and the bytes of calls in flight. Further calls queue, so that a burst
// is slow but does not fail. Owned by the loop thread.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "base/check.h"

namespace kvbus::etcd {

template <class Waiter>
class Admission {
  public:
    Admission(std::size_t calls_max, std::size_t bytes_max) : calls_max_(calls_max), bytes_max_(bytes_max) {}

    void add(std::weak_ptr<Waiter> waiter) { waiting_.push_back(std::move(waiter)); }
    [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }
    [[nodiscard]] std::size_t in_flight() const { return calls_; }
    [[nodiscard]] std::size_t calls_max() const { return calls_max_; }
    [[nodiscard]] bool has_capacity() const { return calls_ < calls_max_ && bytes_ < bytes_max_; }

    void limit_calls(std::size_t calls_max) { calls_max_ = calls_max; }
    void limit_bytes(std::size_t bytes_max) { bytes_max_ = bytes_max; }

    void enter(std::size_t bytes) {
        ++calls_;
        bytes_ += bytes;
    }
    void leave(std::size_t bytes) {
        KV_CHECK(calls_ > 0 && bytes_ >= bytes);
        --calls_;
        bytes_ -= bytes;
    }

    void admit_waiting(const auto& admit) {
        while (!waiting_.empty() && has_capacity()) {
            const std::shared_ptr<Waiter> waiter = waiting_.front().lock();
            waiting_.pop_front();
            if (waiter) admit(*waiter);
        }
    }

    void remove_expired() {
        std::erase_if(waiting_, [](const std::weak_ptr<Waiter>& waiter) { return waiter.expired(); });
    }

  private:
    std::size_t calls_max_;
    std::size_t bytes_max_;
    std::size_t calls_ = 0;
    std::size_t bytes_ = 0;
    std::deque<std::weak_ptr<Waiter>> waiting_;
};

}  // namespace kvbus::etcd
