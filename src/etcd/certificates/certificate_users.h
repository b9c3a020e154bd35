// The users that clients' certificates name. Owned by the loop thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"
#include "etcd/rpc/workers.h"
#include "etcd/tasks.h"

namespace kvbus::etcd {

class CertificateUsers {
  public:
    // Neither: there is no such user.
    struct Identity {
        std::string token;
        bool is_root = false;  // gets no token by name, and acts under the root key
    };
    using OnIdentity = std::function<void(const Result<Identity>&)>;

    CertificateUsers(Client& client, std::optional<Client>& root, Tasks& tasks, Workers& workers)
        : client_(client), root_(root), tasks_(tasks), workers_(workers) {}

    // Nothing: call log_in().
    [[nodiscard]] const Identity* find(const std::string& name) const;
    void log_in(const std::string& name, OnIdentity done);  // which is called in a later turn

    void forget(const std::string& name) { known_.erase(name); }
    void forget_all() { known_.clear(); }
    // Notices users that were added at another member, for the certificates that had none.
    void tick();

  private:
    struct Known {
        Identity identity;
        Instant until;

        [[nodiscard]] bool is_absent() const { return identity.token.empty() && !identity.is_root; }
    };

    [[nodiscard]] Result<Identity> ask_for(const std::string& name) const;  // on a worker
    void logged_in(const std::string& name, const Result<Identity>& identity);

    Client& client_;
    std::optional<Client>& root_;
    Tasks& tasks_;
    Workers& workers_;
    std::map<std::string, Known> known_;
    std::map<std::string, std::vector<OnIdentity>> waiting_;
    std::uint64_t auth_revision_ = 0;  // that tick() has seen last
    bool is_checking_ = false;
};

}  // namespace kvbus::etcd
