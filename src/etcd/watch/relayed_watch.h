// One call's subscription to a feed (feeds.h), whose batches arrive on the loop thread.
//
// Invariant: after stop(), another start() or the destructor, no batch of the earlier watch arrives.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <kvbus/watch.h>

#include "etcd/watch/feeds.h"

namespace kvbus::etcd {

class Call;

class RelayedWatch {
  public:
    using OnBatch = std::function<void(const Result<FeedBatch>&)>;  // May stop, start or destroy the watch.

    struct Start {
        bool checks_token = false;  // The first request checks the caller's token.
        bool resumes = true;        // The watch may read compacted events that the node still holds.
    };

    // Without `restart`, it delivers only the first batch, after which no request remains at a node.
    void start(Call& call, const std::string& key, const WatchOptions& options, Start how, OnBatch use,
               std::function<void()> restart = {});
    void stop() { subscriber_.reset(); }

    [[nodiscard]] bool runs() const { return subscriber_ != nullptr; }

  private:
    std::shared_ptr<Subscriber> subscriber_;
};

}  // namespace kvbus::etcd
