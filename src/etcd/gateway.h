// What all calls share. Owned by the loop thread; the clients may be used on any.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include <kvbus/client.h>

#include "etcd/admission.h"
#include "etcd/certificate_users.h"
#include "etcd/cluster_view.h"
#include "etcd/options.h"
#include "etcd/tasks.h"
#include "etcd/workers.h"

namespace kvbus::etcd {

class Call;

// Whether the user or node that has asked may do everything.
[[nodiscard]] bool is_of_root(const AuthResult& auth);

// Each member may use those above it, also while it is destroyed.
struct Gateway {
    explicit Gateway(const Options& options);

    // Blocks until a node has answered, and says in the log why none does. Errors: invalid_argument, when no
    // waiting helps: a key file is no good, or the gateway's key would make each stranger root.
    [[nodiscard]] Result<void> await_cluster();

    void tick(Instant now);
    void admit_waiting();
    void end_lasting_calls();  // the server stops

    const Options& options;
    std::size_t held_bytes = 0;                  // of requests that are not whole, or wait
    std::atomic<std::size_t> relayed_bytes = 0;  // of events on their way to the loop thread; any thread
    Admission<Call> admission;
    std::vector<std::weak_ptr<Call>> lasting_calls;
    bool is_stopping = false;
    Tasks tasks;
    Client client;               // with the gateway's own key, which has no rights
    std::optional<Client> root;  // with Options::root_key
    ClusterView cluster;
    Workers workers;
    CertificateUsers certificate_users;
};

}  // namespace kvbus::etcd
