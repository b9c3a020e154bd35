// What all calls share. Owned by the loop thread; the clients may be used on any.
#pragma once

#include <atomic>
#include <cstddef>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include <kvbus/client.h>

#include "base/log.h"
#include "etcd/certificates/certificate_users.h"
#include "etcd/cluster_view.h"
#include "etcd/leases/renewal_batch.h"
#include "etcd/limits/shared_limits.h"
#include "etcd/monitoring/call_meter.h"
#include "etcd/monitoring/read_probe.h"
#include "etcd/options.h"
#include "etcd/replies/reply_budget.h"
#include "etcd/rpc/admission.h"
#include "etcd/rpc/gathering.h"
#include "etcd/rpc/stall_tracker.h"
#include "etcd/rpc/workers.h"
#include "etcd/tasks.h"
#include "etcd/watch/feeds.h"

namespace kvbus::etcd {

class Call;

// Under way at the client library, which takes more.
constexpr std::size_t admitted_calls_max = 8000;
constexpr std::size_t admitted_bytes_max = 32 << 20;

// Whether the user or node that has asked may do everything.
[[nodiscard]] bool is_of_root(const AuthResult& auth);

// Each member may use those above it, also while it is destroyed.
struct Gateway {
    explicit Gateway(const Options& options);

    // Blocks until a node has answered, and says in the log why none does. Errors: invalid_argument, when no
    // waiting helps: a key file is no good, or the gateway's key would make each stranger root.
    [[nodiscard]] Result<void> await_cluster();

    // Whether the cluster follows an etcd, or is empty and meant to.
    [[nodiscard]] bool is_migrating() const;

    // For a write that adds so many bytes. The log says so when there is none.
    [[nodiscard]] bool has_quota_for(std::size_t bytes);

    // Those of its own node, and NOSPACE while the last write that was refused for the quota would still be.
    [[nodiscard]] std::vector<Alarm> alarms_with(std::vector<Alarm> of_node) const;

    void tick(Instant now);
    void admit_waiting(Instant now);
    void end_lasting_calls();  // the server stops

    const Options& options;
    SharedLimits limits;
    Feeds feeds;
    std::size_t watches = 0;
    std::atomic<int> snapshots = 0;  // that are made or sent; any thread
    Admission<Call> admission{admitted_calls_max, admitted_bytes_max};
    ReplyBudget reply_budget{options.reply_memory_max};  // any thread
    Gathering gathering;
    CallMeter meter;
    StallTracker stalls;
    Admission<Call> json_calls{options.streams_max.value_or(UINT32_MAX), SIZE_MAX};
    LogGate quota_gate{std::chrono::minutes{1}};
    std::size_t refused_bytes = 0;  // of that write; 0: none, or the alarm was disarmed
    std::vector<std::weak_ptr<Call>> lasting_calls;
    std::list<Call*> timed_calls;  // with a deadline
    Revision told;                 // the highest in any reply; no later read may be older
    bool is_stopping = false;
    Tasks tasks;
    Client client;               // with the gateway's own key, which has no rights
    std::optional<Client> root;  // with Options::root_key or Options::sockets
    ClusterView cluster;
    ReadProbe linearizable_probe{client, tasks, options.has_users(), false};
    ReadProbe serializable_probe{client, tasks, options.has_users(), true};
    Workers workers;
    Workers password_workers;
    Workers reply_workers;  // may wait for the reply budget
    CertificateUsers certificate_users;
    RenewalBatch renewals;                       // holds calls
    std::vector<std::function<void()>> retries;  // run at the next tick; they hold calls too
};

}  // namespace kvbus::etcd
