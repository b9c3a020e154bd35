#include "etcd/watch/relayed_watch.h"

#include <utility>

#include "client/extensions.h"
#include "etcd/rpc/call.h"

namespace kvbus::etcd {
namespace {

OnWatch relay_to(Gateway& gateway, std::weak_ptr<Feed> wanted) {
    return [&gateway, wanted = std::move(wanted)](Result<WatchBatch> batch) {
        gateway.tasks.post([&gateway, wanted, batch = std::move(batch)]() mutable {
            const auto feed = wanted.lock();
            if (!feed) return;
            if (!batch) return feed->deliver(batch.error());
            gateway.cluster.note(batch->header);
            feed->deliver(FeedBatch{std::move(*batch)});
        });
    };
}

unsigned bits_of(const WatchOptions& options) {
    unsigned bits = 0;
    for (const bool is_set :
         {options.prev_kv, options.keys_only, options.no_put, options.no_delete, options.progress})
        bits = bits << 1 | (is_set ? 1 : 0);
    return bits;
}

}  // namespace

void RelayedWatch::start(Call& call, const std::string& key, const WatchOptions& options, Start how,
                         OnBatch use, std::function<void()> restart) {
    subscriber_ = std::make_shared<Subscriber>(
        Subscriber{[&call, use = std::move(use)](const Result<FeedBatch>& batch) {
            if (call.is_open()) use(batch);
        }});
    std::optional<Feeds::Key> shared_as;
    if (restart) shared_as.emplace(call.caller().credential(), key, options.range_end, bits_of(options));
    subscriber_->restart = [&call, restart = std::move(restart)] {
        if (call.is_open()) restart();
    };
    const auto feed = std::make_shared<Feed>(call.gateway().feeds, std::move(shared_as));
    feed->add(subscriber_);
    const client::WatchMode mode{.resumes = how.resumes,
                                 .first_as = how.checks_token ? &call.caller().token_client() : nullptr};
    feed->run(client::start_watch(call.client(), key, options, mode, relay_to(call.gateway(), feed)),
              client::continue_watch);
}

}  // namespace kvbus::etcd
