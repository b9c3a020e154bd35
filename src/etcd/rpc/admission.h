// Admission control: limits the number and the bytes of calls in flight. Further calls wait in a fair queue,
// so that a burst is slow but does not fail, and delays only its own sender. Owned by the loop thread.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/queues/backlog_limit.h"
#include "base/queues/fair_queue.h"

namespace kvbus::etcd {

template <class Waiter>
class Admission {
  public:
    Admission(std::size_t calls_max, std::size_t bytes_max) : calls_max_(calls_max), bytes_max_(bytes_max) {}

    void add(std::weak_ptr<Waiter> waiter, Flow flow = {}, std::size_t bytes = 0) {
        arrivals_.push_back({std::move(waiter), flow, bytes + request_overhead_cost});
        arrived_cost_ += arrivals_.back().cost;
    }
    [[nodiscard]] std::size_t waiting() const { return arrivals_.size() + queue_.size(); }
    [[nodiscard]] std::uint64_t arrived_cost() const { return arrived_cost_; }  // since admit_waiting()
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

    // Only calls that find no capacity at once pay for the fair queue. `admit` may add further calls.
    void admit_waiting(const auto& admit, std::uint64_t cost_max = UINT64_MAX) {
        arrived_cost_ = 0;
        for (std::uint64_t cost = 0; waiting() > 0;) {
            const bool is_full = !has_capacity() || cost >= cost_max;
            if (!queue_.empty() || is_full) queue_arrivals();
            if (is_full) return;
            const Waiting next = take_next();
            cost += next.cost;
            if (const std::shared_ptr<Waiter> waiter = next.waiter.lock()) {
                backlog_limit_.note_served(next.cost);
                admit(*waiter);
            }
        }
        backlog_limit_.note_empty(last_tick_);
    }

    void remove_expired() {
        const auto has_expired = [](const Waiting& each) { return each.waiter.expired(); };
        std::erase_if(arrivals_, has_expired);
        (void)queue_.take_if(has_expired);
    }

    // Call it at each tick. Takes calls from those who have queued most, if the rest would wait for too long.
    void shed(Instant now, const auto& refuse) {
        last_tick_ = now;
        remove_expired();
        if (queue_.empty()) return;
        const std::uint64_t in_flight = bytes_ + calls_ * request_overhead_cost;
        for (const Waiting& each :
             queue_.take_excess(backlog_limit_.queue_max(now, queue_.cost(), in_flight)))
            if (const std::shared_ptr<Waiter> waiter = each.waiter.lock()) refuse(*waiter);
    }

  private:
    struct Waiting {
        std::weak_ptr<Waiter> waiter;
        Flow flow;
        std::uint64_t cost = 0;
    };

    void queue_arrivals() {
        for (const Waiting& each : arrivals_)
            queue_.push(each.flow, each.cost, each);
        arrivals_.clear();
    }

    [[nodiscard]] Waiting take_next() {
        if (!queue_.empty()) return queue_.pop();
        Waiting next = std::move(arrivals_.front());
        arrivals_.pop_front();
        return next;
    }

    std::size_t calls_max_;
    std::size_t bytes_max_;
    std::size_t calls_ = 0;
    std::size_t bytes_ = 0;
    std::uint64_t arrived_cost_ = 0;
    std::deque<Waiting> arrivals_;
    FairQueue<Waiting> queue_;
    BacklogLimit backlog_limit_;
    Instant last_tick_ = never;  // It stays so in a queue that is never shed.
};

}  // namespace kvbus::etcd
