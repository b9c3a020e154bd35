#include "etcd/watch/relayed_watch.h"

#include <utility>

#include "client/extensions.h"
#include "etcd/rpc/call.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t relayed_bytes_max = 16 << 20;

std::size_t relayed_bytes_of(const Result<WatchBatch>& batch) {
    if (!batch) return 0;
    std::size_t bytes = 0;
    for (const WatchEvent& event : batch->events)
        bytes +=
            event.kv.key.size() + event.kv.value.size() + (event.previous ? event.previous->value.size() : 0);
    return bytes;
}

}  // namespace

void RelayedWatch::start(Call& call, const std::string& key, const WatchOptions& options, Start how,
                         OnBatch use) {
    watch_ = client::start_watch(
        call.client(), key, options,
        {.resumes = how.resumes, .first_as = how.checks_token ? &call.token_client() : nullptr},
        relay_to(call, std::move(use)));
}

void RelayedWatch::ask_once(Call& call, const std::string& key, const WatchOptions& options, OnBatch use) {
    watch_ = client::start_watch(call.client(), key, options, {.is_single_batch = true},
                                 relay_to(call, std::move(use)));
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
    return [&gateway = call.gateway(), wanted = std::weak_ptr(use_)](Result<WatchBatch> batch) {
        if (relayed_bytes_of(batch) > 0 && gateway.relayed_bytes > relayed_bytes_max)
            batch = Error{batch_left_out};
        gateway.relayed_bytes += relayed_bytes_of(batch);
        gateway.tasks.post([&gateway, wanted, batch = std::move(batch)]() mutable {
            gateway.relayed_bytes -= relayed_bytes_of(batch);
            if (const auto use_now = wanted.lock()) (*use_now)(batch);
        });
    };
}

}  // namespace kvbus::etcd
