// What the calls of one thread share. It has no socket of a client, and reads only the clock that it is
// given, so the simulator runs it too. Owned by the loop thread; the clients may be used on any.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <kvbus/client.h>

#include "base/log.h"
#include "base/slot_pool.h"
#include "etcd/certificates/certificate_users.h"
#include "etcd/cluster_view.h"
#include "etcd/monitoring/read_probe.h"
#include "etcd/native/native_streams.h"
#include "etcd/renewal_batch.h"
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
    void tick(Instant time, std::uint64_t busy_permille = 0);  // Call it once in each tick_interval.

    // Whether the cluster follows an etcd, or is empty and meant to.
    [[nodiscard]] bool is_migrating() const;

    // Returns whether a write of this size fits into quota-backend-bytes, and logs a refusal.
    [[nodiscard]] bool has_quota_for(std::size_t bytes);

    // Returns the node's alarms, or else NOSPACE while the last refused write would still exceed the quota.
    [[nodiscard]] std::vector<Alarm> alarms_with(std::vector<Alarm> of_node) const;

    [[nodiscard]] std::size_t unread_by_node() const;  // in bytes; 0 in a separate kvetcd
    void update_credit();
    void end_long_lived_calls();  // Ends streams and pending lock calls at a shutdown.

    SharedState& shared;
    const Options& options = shared.options;
    const Clock now;
    const NodeLink node;
    BufferShares shares = shared.shares();  // Each tick updates this copy.
    SlotPool call_slots{CallBatcher::full_batch_cost / request_overhead_cost};
    Feeds feeds;
    NativeStreams native_streams;
    admission::Admission admission;
    Quota::Charge json_calls{shared.json_calls};      // this thread's part, as of the last update_credit()
    Quota::Charge queued_calls{shared.queued_calls};  // the same, as of the last tick
    std::size_t recent_refusals = 0;                  // since the last tick
    std::uint64_t pins = 0;     // Number of the latest RevisionPin (ranges/revision_pin.h).
    Instant iteration_began{};  // A flood of refusals should not read the clock.
    CallBatcher batcher;
    bool awaits_node = false;       // Calls wait only until the node has read the earlier ones.
    bool has_unread_input = false;  // The loop sets it before each send().
    StallTracker stalls;
    LogGate slow_call_gate{std::chrono::seconds{1}};
    LogGate broken_reply_gate{std::chrono::seconds{1}};
    LogGate quota_gate{std::chrono::minutes{1}};
    std::vector<Call*> calls;  // all that exist, in no order
    bool is_stopping = false;
    Tasks tasks;
    const std::unique_ptr<Client> owned_client;
    Client& client = *owned_client;      // Uses the gateway's key, which has no permissions.
    const std::unique_ptr<Client> root;  // Null, except with Options::root_key or under kvbus-etcd.
    std::vector<client::Driven*> client_loops;
    ClusterView cluster{client, tasks, options.endpoints.front(), now};
    ReadProbe linearizable_probe{client, tasks, cluster, options.has_users(), false};
    ReadProbe serializable_probe{client, tasks, cluster, options.has_users(), true};
    CertificateUsers certificate_users{client, root.get(), cluster, tasks, shared};
    RenewalBatch renewals;                       // Owns calls, through its callbacks.
    std::vector<std::function<void()>> retries;  // Callbacks for the next tick, which own calls too.
};

}  // namespace kvbus::etcd
