#include "etcd/relayed_watch.h"

#include <utility>

#include "client/client_impl.h"
#include "client/watch_impl.h"
#include "etcd/call.h"

namespace kvbus::etcd {

void RelayedWatch::start(Call& call, const std::string& key, const WatchOptions& options, OnBatch use) {
    watch_ = call.client().watch(key, options, relay_to(call, std::move(use)));
}

void RelayedWatch::ask_once(Call& call, const std::string& key, const WatchOptions& options, OnBatch use) {
    const auto asked =
        std::make_shared<Watch::Impl>(Client::Impl::of(call.client()).gate(), key, options,
                                      Watch::Impl::Pace::asked, relay_to(call, std::move(use)));
    asked->start();
    watch_ = Watch(asked);
}

void RelayedWatch::stop() {
    watch_ = {};
    use_.reset();
}

OnWatch RelayedWatch::relay_to(Call& call, OnBatch use) {
    use_ = std::make_shared<OnBatch>([&call, use = std::move(use)](Result<WatchBatch>& batch) {
        if (batch) call.gateway().cluster.note(batch->header);
        if (call.is_open()) use(batch);
    });
    return [&tasks = call.gateway().tasks, wanted = std::weak_ptr(use_)](Result<WatchBatch> batch) {
        tasks.post([wanted, batch = std::move(batch)]() mutable {
            if (const auto use_now = wanted.lock()) (*use_now)(batch);
        });
    };
}

}  // namespace kvbus::etcd
