// The read behind a health check. Owned by the loop thread.
//
// Invariant: a check gets the result of a read that began after the check arrived, and one read at most is in
// flight, however many checks arrive. After a successful read, the node's status is as new as that read: a
// member that has just caught up may have learned only then that it is a learner, or that a witness stands in
// for it.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/check.h"
#include "client/extensions.h"
#include "etcd/cluster_view.h"
#include "etcd/tasks.h"

namespace kvbus::etcd {

class ReadProbe {
  public:
    using OnRead = std::function<void(bool has_succeeded)>;

    ReadProbe(Client& client, Tasks& tasks, ClusterView& cluster, bool has_users, bool is_serializable)
        : client_(client),
          tasks_(tasks),
          cluster_(cluster),
          has_users_(has_users),
          is_serializable_(is_serializable) {}

    // The caller cancels by releasing `done`.
    void read(const std::shared_ptr<OnRead>& done) {
        if (queued_.size() == queued_.capacity())
            std::erase_if(queued_, [](const auto& check) { return check.expired(); });
        queued_.push_back(done);
        if (in_flight_.empty()) send();
    }

  private:
    // In a cluster with users, the gateway may read no key. Reading its own user takes the same path.
    void send() {
        KV_CHECK(in_flight_.empty());
        in_flight_ = std::exchange(queued_, {});
        const auto done = tasks_.on_loop([this](const auto& result) {
            // A separate gateway may have read at another node, and must not wait for its own if that is
            // down.
            if (!result.ok() || cluster_.own_status() == nullptr) return finish(result.ok());
            cluster_.ask_status(cluster_.own_endpoint(), [this](bool /*has_answered*/) { finish(true); });
        });
        if (has_users_) return client::auth_async(client_, {.serializable = is_serializable_}, done);
        client_.get_async("health", {.serializable = is_serializable_, .count_only = true}, done);
    }

    void finish(bool has_succeeded) {
        for (const std::weak_ptr<OnRead>& check : std::exchange(in_flight_, {}))
            if (const auto done = check.lock()) (*done)(has_succeeded);
        if (in_flight_.empty() && !queued_.empty()) send();
    }

    Client& client_;
    Tasks& tasks_;
    ClusterView& cluster_;
    bool has_users_;
    bool is_serializable_;
    std::vector<std::weak_ptr<OnRead>> in_flight_;
    std::vector<std::weak_ptr<OnRead>> queued_;
};

}  // namespace kvbus::etcd
