// Keep-alives that nobody waits for go to the leader together, since one quorum round confirms any number of
// them. Pure; owned by the loop thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "base/time.h"

namespace kvbus::etcd {

// Decides which keep-alives of a stream may be delayed. A client that sends each one after the previous reply
// must not be slowed down, or its last leases would expire before it renews them.
class RenewalPattern {
  public:
    [[nodiscard]] bool may_wait(Instant now, std::size_t unanswered) {
        is_pipelined_ = is_pipelined_ || unanswered > 0;
        const Instant previous = std::exchange(last_, now);
        return is_pipelined_ || (previous != never && now - previous >= periodic_above);
    }

  private:
    static constexpr Duration periodic_above = std::chrono::milliseconds{500};

    Instant last_ = never;
    bool is_pipelined_ = false;
};

class RenewalBatch {
  public:
    using Send = std::function<void()>;
    static constexpr Duration interval = std::chrono::milliseconds{20};  // 1 % of the shortest TTL.

    // An urgent renewal flushes the whole batch.
    void add(Send send, bool is_urgent) {
        waiting_.push_back(std::move(send));
        if (is_urgent) due_ = at_once;
    }

    [[nodiscard]] std::vector<Send> take_due(Instant now) {
        if (now < deadline()) return {};
        due_ = now + interval;
        return std::exchange(waiting_, {});
    }

    [[nodiscard]] Instant deadline() const { return waiting_.empty() ? never : due_; }

  private:
    std::vector<Send> waiting_;
    Instant due_ = at_once;
};

}  // namespace kvbus::etcd
