#include "etcd/monitoring/read_probe.h"

#include <utility>

#include "base/check.h"
#include "client/extensions.h"

namespace kvbus::etcd {

void ReadProbe::read(const std::shared_ptr<OnRead>& done) {
    if (queued_.size() == queued_.capacity())
        std::erase_if(queued_, [](const auto& check) { return check.expired(); });
    queued_.push_back(done);
    if (in_flight_.empty()) send();
}

// In a cluster with users, the gateway may read no key. Reading its own user takes the same path.
void ReadProbe::send() {
    KV_CHECK(in_flight_.empty());
    in_flight_ = std::exchange(queued_, {});
    const auto done = tasks_.on_loop([this](const auto& result) {
        // A separate gateway may have read at another node, and must not wait for its own if that is down.
        if (!result.ok() || cluster_.own_status() == nullptr) return finish(result.ok());
        cluster_.refresh_own_status([this] { finish(true); });
    });
    if (has_users_) return client::auth_async(client_, {.serializable = is_serializable_}, done);
    client_.get_async("health", {.serializable = is_serializable_, .count_only = true}, done);
}

void ReadProbe::finish(bool has_succeeded) {
    for (const std::weak_ptr<OnRead>& check : std::exchange(in_flight_, {}))
        if (const auto done = check.lock()) (*done)(has_succeeded);
    if (in_flight_.empty() && !queued_.empty()) send();
}

}  // namespace kvbus::etcd
