// What the calls of one thread share. It has no socket of a client, and reads only the clock that it is
// given, so the simulator runs it too. Owned by the loop thread; the clients may be used on any.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include <kvbus/client.h>

#include "base/log.h"
#include "etcd/certificates/certificate_users.h"
#include "etcd/cluster_view.h"
#include "etcd/monitoring/read_probe.h"
#include "etcd/native/native_streams.h"
#include "etcd/renewal_batch.h"
#include "etcd/rpc/admission.h"
#include "etcd/rpc/call_backlog.h"
#include "etcd/rpc/call_batcher.h"
#include "etcd/rpc/stall_tracker.h"
#include "etcd/tasks.h"
#include "etcd/threads/node_link.h"
#include "etcd/threads/shared_state.h"
#include "etcd/watch/feeds.h"

namespace kvbus::etcd {

class Call;

constexpr Duration tick_interval = std::chrono::milliseconds{250};

// Each field may use those above it, also in its destructor. Connections are served between receive() and
// send().
struct Gateway final : client::Driven {
    Gateway(SharedState& state, const NodeLink& link, Clock clock, std::optional<std::uint64_t> seed = {});

    void poll_for(PollSet& polled) override;
    [[nodiscard]] Instant deadline() const override;
    void receive(Instant time, const PollSet& polled) override;
    void send(Instant time) override;
    void tick(Instant time);  // Call it once in each tick_interval.

    // Whether the cluster follows an etcd, or is empty and meant to.
    [[nodiscard]] bool is_migrating() const;

    // Returns whether a write of this size fits into quota-backend-bytes, and logs a refusal.
    [[nodiscard]] bool has_quota_for(std::size_t bytes);

    // Returns the node's alarms, or else NOSPACE while the last refused write would still exceed the quota.
    [[nodiscard]] std::vector<Alarm> alarms_with(std::vector<Alarm> of_node) const;

    [[nodiscard]] std::size_t unread_by_node() const;  // in bytes; 0 in a separate kvetcd
    void divide_calls();          // Updates the limits of the groups in limits/shared_limits.h.
    void end_long_lived_calls();  // Ends streams and pending lock calls at a shutdown.

    SharedState& shared;
    const Options& options = shared.options;
    const Clock now;
    const NodeLink node;
    BufferShares shares = shared.shares();  // Each tick updates this copy.
    Feeds feeds;
    NativeStreams native_streams;
    CallBacklog backlog;
    Admission<Call> admission{admitted_calls_max, admitted_bytes_max};
    Admission<Call> stream_requests{admitted_calls_max, stream_request_bytes_max};
    Admission<Call> json_calls{0, SIZE_MAX};
    std::uint64_t holds = 0;  // It numbers the holds of replies (ranges/revision_hold.h).
    CallBatcher batcher;
    bool awaits_node = false;       // Calls wait only until the node has read the earlier ones.
    bool has_unread_input = false;  // The loop sets it before each send().
    StallTracker stalls;
    LogGate slow_call_gate{std::chrono::seconds{1}};
    LogGate broken_reply_gate{std::chrono::seconds{1}};
    LogGate quota_gate{std::chrono::minutes{1}};
    std::vector<std::weak_ptr<Call>> long_lived_calls;
    std::list<Call*> timed_calls;  // These calls have a deadline.
    bool is_stopping = false;
    Tasks tasks;
    const std::unique_ptr<Client> owned_client;
    Client& client = *owned_client;      // It uses the gateway's key, which has no permissions.
    const std::unique_ptr<Client> root;  // It exists only with Options::root_key, or under kvbus-etcd.
    std::vector<client::Driven*> client_loops;
    ClusterView cluster{client, tasks, options.endpoints.front(), now};
    ReadProbe linearizable_probe{client, tasks, cluster, options.has_users(), false};
    ReadProbe serializable_probe{client, tasks, cluster, options.has_users(), true};
    CertificateUsers certificate_users{client, root.get(), cluster, tasks, shared};
    RenewalBatch renewals;                       // Its callbacks own calls.
    std::vector<std::function<void()>> retries;  // These run at the next tick, and own calls too.
};

}  // namespace kvbus::etcd
