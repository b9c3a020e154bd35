// A watch of the client library whose batches arrive on the loop thread, for one call.
//
// Always: after stop(), another start() or the destructor, no batch of the earlier watch arrives.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <kvbus/watch.h>

namespace kvbus::etcd {

class Call;

// The error in place of a batch for which the loop thread is too far behind. The watch must begin again.
constexpr Code batch_left_out = Code::overflow;

class RelayedWatch {
  public:
    using OnBatch = std::function<void(Result<WatchBatch>&)>;  // may stop, start or destroy this watch

    struct Start {
        bool checks_token = false;  // with the first request
        bool resumes = true;        // may read compacted events that the node still holds
    };

    void start(Call& call, const std::string& key, const WatchOptions& options, Start how, OnBatch use);
    // For the first batch alone. No request stays at a node after it.
    void ask_once(Call& call, const std::string& key, const WatchOptions& options, OnBatch use);
    void stop();

    [[nodiscard]] bool runs() const { return use_ != nullptr; }

  private:
    [[nodiscard]] OnWatch relay_to(Call& call, OnBatch use);

    Watch watch_;
    std::shared_ptr<OnBatch> use_;
};

}  // namespace kvbus::etcd
