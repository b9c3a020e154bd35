// The tokens of the users that clients' certificates name. Owned by the loop thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"
#include "etcd/tasks.h"
#include "etcd/workers.h"

namespace kvbus::etcd {

class CertificateUsers {
  public:
    // The token is empty when there is no such user.
    using OnToken = std::function<void(const Result<std::string>&)>;

    CertificateUsers(Client& client, Tasks& tasks, Workers& workers)
        : client_(client), tasks_(tasks), workers_(workers) {}

    // Nothing: call log_in().
    [[nodiscard]] const std::string* token_of(const std::string& name) const;
    void log_in(const std::string& name, OnToken done);  // which is called in a later turn

    void forget(const std::string& name) { tokens_.erase(name); }
    void forget_all() { tokens_.clear(); }

  private:
    struct Known {
        std::string token;
        Instant until;
    };

    void logged_in(const std::string& name, Result<std::string> token);

    Client& client_;
    Tasks& tasks_;
    Workers& workers_;
    std::map<std::string, Known> tokens_;
    std::map<std::string, std::vector<OnToken>> waiting_;
};

}  // namespace kvbus::etcd
