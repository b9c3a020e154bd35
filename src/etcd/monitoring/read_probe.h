// The read behind a health check. Owned by the loop thread.
//
// Invariant: a check gets the result of a read that began after the check arrived, and one read at most is in
// flight, however many checks arrive. After a successful read, the node's status is as new as that read: a
// member that has just caught up may have learned only then that it is a learner, or that a witness stands in
// for it.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <kvbus/client.h>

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
    void read(const std::shared_ptr<OnRead>& done);

  private:
    void send();
    void finish(bool has_succeeded);

    Client& client_;
    Tasks& tasks_;
    ClusterView& cluster_;
    bool has_users_;
    bool is_serializable_;
    std::vector<std::weak_ptr<OnRead>> in_flight_;
    std::vector<std::weak_ptr<OnRead>> queued_;
};

}  // namespace kvbus::etcd
