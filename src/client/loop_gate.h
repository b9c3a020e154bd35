// The way to a client's loop for what may outlive the client, as a watch may. Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <mutex>

#include <kvbus/error.h>

#include "base/time.h"
#include "client/fork_detector.h"
#include "client/loop.h"

namespace kvbus::client {

struct Quota {
    std::atomic<std::ptrdiff_t> left;

    [[nodiscard]] bool try_take() {
        if (--left >= 0) return true;
        give_back();
        return false;
    }
    void give_back() { ++left; }
};

class LoopGate {
  public:
    explicit LoopGate(Loop* loop) : loop_(loop) {}

    // As Loop::enqueue(); closed once the client is gone.
    [[nodiscard]] Result<void> enqueue(const Operation& operation, Callback& done, const Route& route = {});
    // On the loop thread only; nothing once the client is gone.
    void call_at(Instant due, std::function<void()> call);

    // The loop is about to be destroyed.
    void close();
    [[nodiscard]] bool is_inherited() const { return fork_.is_inherited(); }

    // Two quotas, so that locks take no watches from the program.
    [[nodiscard]] Quota& watches() { return watches_; }
    [[nodiscard]] Quota& lock_watches() { return lock_watches_; }

  private:
    ForkDetector fork_;
    std::mutex mutex_;
    Loop* loop_;
    Quota watches_{watches_max};
    Quota lock_watches_{lock_watches_max};
};

}  // namespace kvbus::client
