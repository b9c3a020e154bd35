// Keeps the calls under way below what the client library takes. Further ones wait their turn, so that a
// burst is slow and does not fail. Owned by the loop thread.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>

namespace kvbus::etcd {

template <class Waiter>
class Admission {
  public:
    static constexpr std::size_t calls_max = 8000;
    static constexpr std::size_t bytes_max = 32 << 20;

    // False: the waiter is given to `admit` later.
    [[nodiscard]] bool has_room_for(const std::shared_ptr<Waiter>& waiter) {
        if (waiting_.empty() && has_room()) return true;
        waiting_.push_back(waiter);
        return false;
    }

    void enter(std::size_t bytes) {
        ++calls_;
        bytes_ += bytes;
    }
    void leave(std::size_t bytes) {
        --calls_;
        bytes_ -= bytes;
    }

    void admit_waiting(const auto& admit) {
        while (!waiting_.empty() && has_room()) {
            const std::shared_ptr<Waiter> waiter = waiting_.front().lock();
            waiting_.pop_front();
            if (waiter) admit(*waiter);
        }
    }

  private:
    [[nodiscard]] bool has_room() const { return calls_ < calls_max && bytes_ < bytes_max; }

    std::size_t calls_ = 0;
    std::size_t bytes_ = 0;
    std::deque<std::weak_ptr<Waiter>> waiting_;
};

}  // namespace kvbus::etcd
