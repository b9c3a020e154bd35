#include "etcd/replies/reply_budget.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kvbus::etcd {

bool ReplyBudget::Claim::grow(std::size_t bytes) {
    std::unique_lock lock(budget_.mutex_);
    const auto is_free = [this](std::size_t wanted) {
        return budget_.claimed_ + wanted <= budget_.capacity_;
    };
    if (right_to_wait_) {
        KV_CHECK(budget_.awaited_ == 0, "two claims wait for memory");
        budget_.awaited_ = bytes;
        budget_.freed_.wait_for(lock, budget_wait_max, [&] { return is_free(bytes); });
        budget_.awaited_ = 0;
    }
    if (!is_free(bytes + budget_.awaited_)) return false;
    budget_.claimed_ += bytes;
    budget_.spares_.shrink_to(budget_.capacity_ - budget_.claimed_);
    budget_.is_busy_ = true;
    bytes_ += bytes;
    return true;
}

void ReplyBudget::Claim::resize(std::size_t bytes) {
    const std::lock_guard lock(budget_.mutex_);
    budget_.claimed_ = budget_.claimed_ - std::exchange(bytes_, bytes) + bytes;
    budget_.is_busy_ = true;
    budget_.freed_.notify_one();
}

void ReplyBudget::set_capacity(std::size_t capacity) {
    const std::lock_guard lock(mutex_);
    capacity_ = capacity;
    spares_.shrink_to(capacity - std::min(capacity, claimed_));
    freed_.notify_one();
}

bool ReplyBudget::has_become_idle() {
    const std::lock_guard lock(mutex_);
    const bool is_busy = std::exchange(is_busy_, false);
    return std::exchange(was_busy_, is_busy) && !is_busy;
}

}  // namespace kvbus::etcd
