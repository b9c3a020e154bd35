// The only way from other threads to the loop thread: they post a task, and the loop runs it. The loop
// thread posts too, so that no callback runs inside of the call that asked for it.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <iterator>
#include <thread>
#include <utility>
#include <vector>

#include "base/mailbox.h"
#include "base/poll_set.h"

namespace kvbus::etcd {

class Tasks {
  public:
    void post(std::function<void()> task) {
        if (is_runner()) return own_.push_back(std::move(task));
        (void)mailbox_.push(std::move(task));
    }

    // A callback for the client library, which hands its one result to `use` on the loop thread. What `use`
    // holds is released there too.
    template <class Use>
    [[nodiscard]] auto on_loop(Use use) {
        return [this, use = std::move(use)]<class T>(T&& result) mutable {
            post([use = std::move(use), result = std::forward<T>(result)]() mutable { use(result); });
        };
    }

    // The same, but `use` runs at once if the result comes from within deliver(), where no other is running.
    template <class Use>
    [[nodiscard]] auto on_delivery(Use use) {
        return [this, use = std::move(use)](auto result) mutable {
            if (!is_runner() || !std::exchange(is_delivering_, false))
                return on_loop(std::move(use))(std::move(result));
            use(result);
            is_delivering_ = true;
        };
    }
    void deliver(const auto& take_results) {
        is_delivering_ = true;
        take_results();
        is_delivering_ = false;
    }

    void poll_for(PollSet& polled) const { polled.add(mailbox_.fd()); }
    [[nodiscard]] Instant deadline() const { return own_.empty() ? never : at_once; }

    void run(const PollSet& polled) {
        runner_.store(std::this_thread::get_id(), std::memory_order_relaxed);
        if (polled.is_ready(mailbox_.fd())) std::ranges::move(mailbox_.take_all(), std::back_inserter(own_));
        std::swap(own_, taken_);
        for (const auto& task : taken_)
            task();
        taken_.clear();
    }

  private:
    [[nodiscard]] bool is_runner() const {
        return std::this_thread::get_id() == runner_.load(std::memory_order_relaxed);
    }

    bool is_delivering_ = false;
    std::atomic<std::thread::id> runner_{};
    std::vector<std::function<void()>> own_;
    Mailbox<std::function<void()>> mailbox_{SIZE_MAX};  // The calls and watches in flight bound it.
    std::vector<std::function<void()>> taken_;
};

}  // namespace kvbus::etcd
