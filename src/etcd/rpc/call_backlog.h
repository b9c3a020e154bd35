// Counts the unary calls that have begun and not yet run, and decides which new call is refused at its
// headers. Pure; owned by the loop thread.
//
// When the processor is short, to queue a call and shed it later takes too much of it. Calls without a
// request count too, since a client that flow control holds back still sends headers.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include <tsl/robin_map.h>

#include "base/queues/service_rate.h"

namespace kvbus::etcd {

class CallBacklog {
  public:
    static constexpr std::size_t calls_min = 1024;  // A smaller backlog is never a reason to refuse.
    static constexpr Duration burst_wait_max = std::chrono::seconds{3};
    // This applies once a burst has exceeded its limit. A longer queue falls out of the caches.
    static constexpr Duration overload_wait_max = std::chrono::milliseconds{100};
    // Then a burst may wait again. Clients that repeat a refused call at once would keep an overload up.
    static constexpr Duration overload_time_max = std::chrono::seconds{30};
    static constexpr std::size_t explained_per_tick = 64;

    // The waiting calls of one connection. Calls may outlive their connection, so they share its account.
    struct Account {
        std::uint64_t host = 0;
        std::size_t calls = 0;
    };

    // Counts one call until it is destroyed.
    class Entry {
      public:
        Entry(CallBacklog& backlog, std::shared_ptr<Account> account)
            : backlog_(backlog), account_(std::move(account)) {
            backlog_.add(*account_);
        }
        ~Entry() { backlog_.remove(*account_); }
        Entry(const Entry&) = delete;
        Entry& operator=(const Entry&) = delete;

      private:
        CallBacklog& backlog_;
        std::shared_ptr<Account> account_;
    };

    void note_served() { rate_.note_served(1); }

    void tick(Instant now) {
        now_ = now;
        refusals_ = 0;
        if (overload_began_ <= now - overload_time_max || now - last_excess_ > ServiceRate::period)
            overload_began_ = never;
        if (overload_began_ == never && calls_ < calls_min / 2) rate_ = {};
        rate_.measure(now);
    }

    // A call may wait for half of its time.
    [[nodiscard]] bool accepts(const Account& account, std::optional<Duration> timeout) {
        if (calls_ < calls_min || rate_.per_second() == 0 || !has_its_share(account)) return true;
        const std::chrono::milliseconds wait{calls_ * 1000 / rate_.per_second()};
        if (wait >= (overload_began_ == never ? burst_wait_max : overload_wait_max)) {
            last_excess_ = now_;
            overload_began_ = std::min(overload_began_, now_);
        } else if (!timeout || wait < *timeout / 2) {
            return true;
        }
        ++refusals_;
        return false;
    }

    // If so, further refusals should take the cheapest form, which has no text.
    [[nodiscard]] bool is_flooded() const { return refusals_ >= explained_per_tick; }

  private:
    struct Host {
        std::size_t calls = 0;
        std::size_t connections = 0;  // those with waiting calls
    };

    void add(Account& account) {
        Host& host = hosts_[account.host];
        ++calls_;
        ++host.calls;
        if (++account.calls == 1) ++host.connections;
    }

    void remove(Account& account) {
        Host& host = hosts_.at(account.host);
        --calls_;
        if (--account.calls == 0) --host.connections;
        if (--host.calls == 0) hosts_.erase(account.host);
    }

    // Whether the host has at least the average backlog of hosts, and the connection that of its host.
    [[nodiscard]] bool has_its_share(const Account& account) const {
        if (account.calls == 0) return false;
        const Host& host = hosts_.at(account.host);
        return host.calls * hosts_.size() >= calls_ && account.calls * host.connections >= host.calls;
    }

    ServiceRate rate_;
    std::size_t calls_ = 0;
    tsl::robin_map<std::uint64_t, Host> hosts_;  // those with waiting calls
    std::size_t refusals_ = 0;                   // since the last tick
    Instant now_{};                              // of the last tick
    Instant overload_began_ = never;
    Instant last_excess_{};
};

}  // namespace kvbus::etcd
