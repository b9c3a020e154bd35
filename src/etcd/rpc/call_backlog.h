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
    static constexpr std::size_t burst_calls_min = 1024;  // A smaller backlog never begins an overload.
    static constexpr Duration burst_wait_max = std::chrono::seconds{2};
    // These apply to the connections that have exceeded that limit. A longer queue falls out of the caches.
    static constexpr std::size_t overload_calls_min = 256;
    static constexpr Duration overload_wait_max = std::chrono::milliseconds{25};
    // An overload ends when no call has exceeded its limit for this long.
    static constexpr Duration overload_pause_max = std::chrono::seconds{1};
    // It also ends after this time, since clients that repeat a refused call at once would keep it up.
    static constexpr Duration overload_time_max = std::chrono::seconds{30};
    static constexpr std::size_t explained_per_tick = 64;

    // The waiting calls of one connection. Calls may outlive their connection, so they share its account.
    struct Account {
        std::uint64_t host = 0;
        std::size_t calls = 0;
        std::optional<Instant> overload{};  // the beginning of the last overload that it took part in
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
        if (overload_began_ <= now - overload_time_max || now - last_excess_ > overload_pause_max)
            overload_began_ = never;
        if (overload_began_ == never && calls_ < burst_calls_min / 2) rate_.reset();
        rate_.measure(now);
    }

    // A call may wait for half of its time.
    [[nodiscard]] bool accepts(Account& account, std::optional<Duration> timeout) {
        const bool overloads = account.overload == overload_began_;
        if (calls_ < (overloads ? overload_calls_min : burst_calls_min)) return true;
        if (rate_.per_second() == 0 || !has_its_share(account)) return true;
        const std::chrono::milliseconds wait{calls_ * 1000 / rate_.per_second()};
        if (wait >= (overloads ? overload_wait_max : burst_wait_max)) {
            last_excess_ = now_;
            account.overload = overload_began_ = std::min(overload_began_, now_);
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

    ServiceRate rate_{std::chrono::milliseconds{200}};  // Each tick ends a period.
    std::size_t calls_ = 0;
    tsl::robin_map<std::uint64_t, Host> hosts_;  // those with waiting calls
    std::size_t refusals_ = 0;                   // since the last tick
    Instant now_{};                              // of the last tick
    Instant overload_began_ = never;
    Instant last_excess_{};
};

}  // namespace kvbus::etcd
