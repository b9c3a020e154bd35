// Caches the users that client certificates name, for a separate kvetcd, which has no state of its own. A
// member resolves the certificate of each request itself (node/callers.cc). Owned by the loop thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"
#include "etcd/cluster_view.h"
#include "etcd/tasks.h"
#include "etcd/threads/shared_state.h"

namespace kvbus::etcd {

class CertificateUsers {
  public:
    // Both fields are unset if there is no such user.
    struct Identity {
        std::string token;
        bool is_root = false;  // A root user gets no token, and acts under the root key.
    };
    using OnIdentity = std::function<void(const Result<Identity>&)>;

    CertificateUsers(Client& client, Client* root, const ClusterView& cluster, Tasks& tasks,
                     SharedState& shared)
        : client_(client), root_(root), cluster_(cluster), tasks_(tasks), shared_(shared) {}

    // Returns null if the caller has to call log_in().
    [[nodiscard]] const Identity* find(const std::string& name) const;
    void log_in(const std::string& name, OnIdentity done);  // Calls `done` in a later loop iteration.

    void forget(const std::string& name) { known_.erase(name); }
    // Notices users that were added at another member, for the certificates that had none.
    void tick();

  private:
    struct Known {
        Identity identity;
        Instant until;
        std::uint64_t user_changes = 0;  // Value of SharedState::user_changes before the login.

        [[nodiscard]] bool is_absent() const { return identity.token.empty() && !identity.is_root; }
    };

    void look_up(const std::string& name, const OnIdentity& done);
    void get_token(const std::string& name, const OnIdentity& done);
    void logged_in(const std::string& name, const Result<Identity>& identity, std::uint64_t user_changes);

    Client& client_;
    Client* root_;  // Null without a root key.
    const ClusterView& cluster_;
    Tasks& tasks_;
    SharedState& shared_;
    std::map<std::string, Known> known_;
    std::map<std::string, std::vector<OnIdentity>> waiting_;
    std::uint64_t auth_revision_ = 0;
    bool is_checking_ = false;
};

}  // namespace kvbus::etcd
