// The only way from other threads to the loop thread: they post a task, and the loop runs it.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "base/mailbox.h"

namespace kvbus::etcd {

class Tasks {
  public:
    void post(std::function<void()> task) { (void)mailbox_.push(std::move(task)); }

    // A callback for the client library, which hands its one result to `use` on the loop thread. What `use`
    // holds is released there too.
    template <class Use>
    [[nodiscard]] auto on_loop(Use use) {
        return [this, use = std::move(use)](auto result) mutable {
            post([use = std::move(use), result = std::move(result)]() mutable { use(result); });
        };
    }

    void run() {
        taken_ = mailbox_.take_all(std::move(taken_));
        for (const auto& task : taken_)
            task();
        taken_.clear();
    }

    [[nodiscard]] int fd() const { return mailbox_.fd(); }

  private:
    Mailbox<std::function<void()>> mailbox_{SIZE_MAX};  // bounded by the calls and watches under way
    std::vector<std::function<void()>> taken_;
};

}  // namespace kvbus::etcd
