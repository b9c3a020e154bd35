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
#include "etcd/leases/renewal_batch.h"
#include "etcd/monitoring/read_probe.h"
#include "etcd/native/native_streams.h"
#include "etcd/rpc/admission.h"
#include "etcd/rpc/gathering.h"
#include "etcd/rpc/stall_tracker.h"
#include "etcd/tasks.h"
#include "etcd/threads/node_link.h"
#include "etcd/threads/shared_state.h"
#include "etcd/watch/feeds.h"

namespace kvbus::etcd {

class Call;

constexpr Duration tick_interval = std::chrono::milliseconds{250};

// Each member may use those above it, also while it is destroyed. Connections take their turns between
// receive() and send().
struct Gateway final : client::Driven {
    Gateway(SharedState& state, const NodeLink& link, Clock clock, std::optional<std::uint64_t> seed = {});

    void poll_for(PollSet& polled) override;
    [[nodiscard]] Instant deadline() const override;
    void receive(Instant time, const PollSet& polled) override;
    void send(Instant time) override;
    void tick(Instant time);  // once in each tick_interval

    // Whether the cluster follows an etcd, or is empty and meant to.
    [[nodiscard]] bool is_migrating() const;

    // For a write that adds so many bytes. The log says so when there is none.
    [[nodiscard]] bool has_quota_for(std::size_t bytes);

    // Those of its own node, and NOSPACE while the last write that was refused for the quota would still be.
    [[nodiscard]] std::vector<Alarm> alarms_with(std::vector<Alarm> of_node) const;

    void divide_calls();       // between the groups of limits/shared_limits.h
    void end_lasting_calls();  // because the server is shutting down

    SharedState& shared;
    const Options& options = shared.options;
    const Clock now;
    const NodeLink node;
    BufferShares shares = shared.shares();  // as of the last tick
    Feeds feeds;
    NativeStreams native_streams;
    Admission<Call> admission{admitted_calls_max, admitted_bytes_max};
    Admission<Call> stream_requests{admitted_calls_max, stream_request_bytes_max};
    Admission<Call> json_calls{0, SIZE_MAX};
    // The calls of RangeStream that wait for max-reply-memory. Each returns whether it has started.
    std::list<std::function<bool()>> unstarted_streams;
    Gathering gathering;
    StallTracker stalls;
    LogGate quota_gate{std::chrono::minutes{1}};
    std::vector<std::weak_ptr<Call>> lasting_calls;
    std::list<Call*> timed_calls;  // with a deadline
    bool is_stopping = false;
    Tasks tasks;
    const std::unique_ptr<Client> owned_client;
    Client& client = *owned_client;      // with the gateway's own key, which has no rights
    const std::unique_ptr<Client> root;  // with Options::root_key, and under kvbus-etcd
    std::vector<client::Driven*> client_loops;
    ClusterView cluster{client, tasks, options.endpoints.front(), now};
    ReadProbe linearizable_probe{client, tasks, options.has_users(), false};
    ReadProbe serializable_probe{client, tasks, options.has_users(), true};
    CertificateUsers certificate_users{client, root.get(), tasks, shared};
    RenewalBatch renewals;                       // holds calls
    std::vector<std::function<void()>> retries;  // run at the next tick; they hold calls too
};

}  // namespace kvbus::etcd
