// Counts the unary calls that have begun and not yet run, and decides which new call is refused at its
// headers. Pure; owned by the loop thread.
//
// When the processor is short, to queue a call and shed it later takes too much of it. Calls without a
// request count too, since a client that flow control holds back still sends headers.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "base/queues/service_rate.h"

namespace kvbus::etcd {

class CallBacklog {
  public:
    static constexpr std::size_t calls_min = 1024;  // A smaller backlog is never a reason to refuse.

    static constexpr Duration burst_wait_max = std::chrono::seconds{3};
    // This applies while calls are being refused. A longer queue falls out of the caches, and is served
    // slower.
    static constexpr Duration overload_wait_max = std::chrono::milliseconds{100};
    static constexpr std::size_t explained_per_tick = 64;

    // The waiting calls of one connection. It is shared because calls may outlive their connection.
    using Account = std::shared_ptr<std::size_t>;

    // Counts one call until it is destroyed.
    class Entry {
      public:
        Entry(CallBacklog& backlog, Account account) : backlog_(backlog), account_(std::move(account)) {
            ++backlog_.calls_;
            if (++*account_ == 1) ++backlog_.connections_;
        }
        ~Entry() {
            --backlog_.calls_;
            if (--*account_ == 0) --backlog_.connections_;
        }
        Entry(const Entry&) = delete;
        Entry& operator=(const Entry&) = delete;

      private:
        CallBacklog& backlog_;
        Account account_;
    };

    void note_served() { rate_.note_served(1); }

    void tick(Instant now) {
        if (std::exchange(refusals_, 0) > 0) overloaded_until_ = now + ServiceRate::period;
        is_overloaded_ = now < overloaded_until_;
        if (!is_overloaded_ && calls_ < calls_min / 2) rate_ = {};
        rate_.measure(now);
    }

    // Only a connection with at least the average backlog loses calls. A call may wait for half of its time.
    [[nodiscard]] bool accepts(const Account& account, std::optional<Duration> timeout) {
        if (calls_ < calls_min || rate_.per_second() == 0 || *account * connections_ < calls_) return true;
        const std::chrono::milliseconds wait{calls_ * 1000 / rate_.per_second()};
        const Duration wait_max = is_overloaded_ || refusals_ > 0 ? overload_wait_max : burst_wait_max;
        if (wait < wait_max && (!timeout || wait < *timeout / 2)) return true;
        ++refusals_;
        return false;
    }

    // If so, further refusals should take the cheapest form, which has no text.
    [[nodiscard]] bool is_flooded() const { return refusals_ >= explained_per_tick; }

  private:
    ServiceRate rate_;
    std::size_t calls_ = 0;
    std::size_t connections_ = 0;  // those with waiting calls
    std::size_t refusals_ = 0;     // since the last tick
    Instant overloaded_until_{};
    bool is_overloaded_ = false;
};

}  // namespace kvbus::etcd
