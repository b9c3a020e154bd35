// The read behind a health check. Owned by the loop thread.
//
// Invariant: a check gets the result of a read that began after the check arrived, and one read at most is in
// flight, however many checks arrive.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <kvbus/client.h>

#include "etcd/tasks.h"

namespace kvbus::etcd {

class ReadProbe {
  public:
    using OnRead = std::function<void(bool has_succeeded)>;

    ReadProbe(Client& client, Tasks& tasks, bool has_users, bool is_serializable)
        : client_(client), tasks_(tasks), has_users_(has_users), is_serializable_(is_serializable) {}

    // The caller cancels by releasing `done`.
    void read(const std::shared_ptr<OnRead>& done);

  private:
    void send();
    void finish(bool has_succeeded);

    Client& client_;
    Tasks& tasks_;
    bool has_users_;
    bool is_serializable_;
    std::vector<std::weak_ptr<OnRead>> in_flight_;
    std::vector<std::weak_ptr<OnRead>> queued_;
};

}  // namespace kvbus::etcd
