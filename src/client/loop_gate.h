// The way to a client's loop for what may outlive the client, as a watch may. Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include <kvbus/error.h>

#include "base/time.h"
#include "client/fork_detector.h"
#include "client/locks/key_users.h"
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
    explicit LoopGate(Loop* loop, std::size_t watches = client::watches_max);

    // Another way through this gate, whose calls carry the identity.
    [[nodiscard]] std::shared_ptr<LoopGate> acting_as(Identity identity) const;
    [[nodiscard]] const SharedIdentity& identity() const { return identity_; }

    // As Loop::enqueue(); closed once the client is gone.
    [[nodiscard]] Result<void> enqueue(const Operation& operation, Callback& done, Route route = {});
    // On the loop thread only; nothing once the client is gone.
    void call_at(Instant due, std::function<void()> call);

    void note_cancelled_watch();

    // The loop is about to be destroyed.
    void close();
    [[nodiscard]] bool is_inherited() const { return shared_->fork.is_inherited(); }

    // Two quotas, so that locks take no watches from the program.
    [[nodiscard]] Quota& watches() { return shared_->watches; }
    [[nodiscard]] std::size_t watches_max() const { return shared_->watches_max; }
    [[nodiscard]] Quota& lock_watches() { return shared_->lock_watches; }
    [[nodiscard]] KeyUsers& key_users() { return shared_->key_users; }

  private:
    struct Shared {
        ForkDetector fork;
        std::mutex mutex;
        Loop* loop = nullptr;
        std::size_t watches_max = 0;
        Quota watches{};
        Quota lock_watches{lock_watches_max};
        KeyUsers key_users;
    };
    std::shared_ptr<Shared> shared_;
    SharedIdentity identity_;
};

}  // namespace kvbus::client
