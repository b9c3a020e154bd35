// One call's subscription to a feed (feeds.h), whose batches arrive on the loop thread.
//
// Invariant: after stop(), another start() or the destructor, no batch of the earlier watch arrives.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <kvbus/watch.h>

#include "etcd/watch/feeds.h"

namespace kvbus::etcd {

class Call;

class RelayedWatch {
  public:
    using OnBatch = std::function<void(const Result<FeedBatch>&)>;  // It may stop, start or destroy this.

    struct Start {
        bool checks_token = false;  // The first request checks the caller's token.
        bool resumes = true;        // The watch may read compacted events that the node still holds.
    };

    void start(Call& call, const std::string& key, const WatchOptions& options, Start how, OnBatch use,
               std::function<void()> restart);
    // Delivers only the first batch, after which no request remains at a node.
    void ask_once(Call& call, const std::string& key, const WatchOptions& options, OnBatch use);
    void stop() { subscriber_.reset(); }

    [[nodiscard]] bool runs() const { return subscriber_ != nullptr; }

  private:
    void subscribe(Call& call, const std::string& key, const WatchOptions& options, Start how, OnBatch use,
                   std::optional<Feeds::Key> shared_as);

    std::shared_ptr<Subscriber> subscriber_;
};

}  // namespace kvbus::etcd
