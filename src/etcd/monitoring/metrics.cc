// The page /metrics, under the names that etcd's alerts and dashboards use. Owned by the loop thread.
#include <algorithm>
#include <numeric>
#include <string_view>

#include <fmt/format.h>

#include "base/clock.h"
#include "etcd/pages.h"
#include "http/exposition.h"
#include "process/machine_memory.h"
#include "process/open_files.h"
#include "wire/schema/status.h"

namespace kvbus::etcd {
namespace {

using http::Exposition;

const char* grpc_type_of(const Method& method) {
    if (method.has_request_stream) return "bidi_stream";
    if (method.has_reply_stream) return "server_stream";
    return "unary";
}

std::string labels_of(const Method& method) {
    const std::size_t slash = method.grpc_path.rfind('/');
    const char* type = grpc_type_of(method);
    return fmt::format(R"(grpc_method="{}",grpc_service="{}",grpc_type="{}")",
                       method.grpc_path.substr(slash + 1), method.grpc_path.substr(1, slash - 1), type);
}

// Counters appear at zero, so that rate() sees their first increment.
void add_methods(Exposition& page, const CallMeter& calls) {
    constexpr std::string_view handled = "grpc_server_handled_total",
                               durations = "grpc_server_handling_seconds";
    const auto add = [&](std::string_view name, std::string_view help,
                         std::atomic<std::uint64_t> MethodStats::*figure) {
        page.describe(name, "counter", help);
        for (const Method& method : all_methods())
            page.sample(name, labels_of(method), calls.of(method).*figure);
    };
    add("grpc_server_started_total", "Calls that began, by gRPC or JSON.", &MethodStats::started);
    add("grpc_server_msg_received_total", "Messages from clients.", &MethodStats::messages_received);
    add("grpc_server_msg_sent_total", "Messages sent to clients.", &MethodStats::messages_sent);
    page.describe(handled, "counter", "Calls that ended, by their status code.");
    for (const Method& method : all_methods()) {
        const std::string labels = labels_of(method);
        for (std::size_t code = 0; code < grpc_codes.size(); ++code)
            page.sample(handled, fmt::format(R"(grpc_code="{}",{})", grpc_codes[code].name, labels),
                        calls.of(method).handled[code]);
    }
    page.describe(durations, "histogram", "Latency of unary calls.");
    for (const Method& method : all_methods())
        if (count_of(calls.of(method).durations()) > 0)
            page.histogram(durations, labels_of(method), calls.of(method).durations());
}

std::uint64_t failed_writes(const CallMeter& calls) {
    std::uint64_t failed = 0;
    for (const Method& method : all_methods()) {
        if (!method.writes) continue;
        for (const GrpcCode code : {GrpcCode::unavailable, GrpcCode::deadline_exceeded})
            failed += calls.of(method).handled[static_cast<std::size_t>(code)];
    }
    return failed;
}

void add_client_requests(Exposition& page, const CallMeter& calls) {
    constexpr std::string_view name = "etcd_server_client_requests_total";
    page.describe(name, "counter", "Calls that began.");
    for (const bool is_stream : {true, false}) {
        std::uint64_t count = 0;
        for (const Method& method : all_methods())
            if (method.has_reply_stream == is_stream) count += calls.of(method).started;
        page.sample(name,
                    fmt::format(R"(client_api_version="unknown",type="{}")", is_stream ? "stream" : "unary"),
                    count);
    }
}

void add_watches(Exposition& page, const SharedState& shared) {
    const MethodStats& streams = shared.meter.of(*find_grpc_method("/etcdserverpb.Watch/Watch"));
    const auto ended = std::accumulate(streams.handled.begin(), streams.handled.end(), std::uint64_t{0});
    page.gauge("etcd_debugging_mvcc_watch_stream_total", "Open streams of watches.", streams.started - ended);
    page.gauge("etcd_debugging_mvcc_watcher_total", "Watches of this server's clients.",
               shared.watches.used());
    page.gauge("etcd_debugging_mvcc_slow_watcher_total", "Watches that wait until their client reads.",
               shared.paused_watches.used());
    page.counter("etcd_debugging_mvcc_events_total", "Events sent to watches.", shared.meter.sent_events);
    page.gauge("etcd_debugging_mvcc_pending_events_total",
               "Events that remain of the large revisions that are being sent.", shared.unsent_events.used());
}

// A member has the series of these two functions among those of its node.
void add_certificate(Exposition& page, const CertificateExpiry& certificate) {
    if (certificate.file.empty()) return;
    page.gauge("kvbus_certificate_expiry_timestamp", "Unix time at which the first certificate expires.",
               static_cast<std::uint64_t>(certificate.expires.count()));
    page.gauge("kvbus_certificate_expires_soon", "1 if that certificate needs renewal.",
               certificate.is_soon() ? 1 : 0);
}

void add_overload(Exposition& page, const OverloadLog& overload, std::uint64_t queued_calls) {
    OverloadLog::Figures figures;
    overload.add_to(figures);
    page.gauge("kvbus_queued_calls", wire::queued_calls_metric.help, queued_calls);
    page.describe("kvbus_queue_wait_seconds", "gauge", wire::queue_wait_metric.help);
    page.seconds("kvbus_queue_wait_seconds", {}, figures.wait_us);
    page.describe("kvbus_refusals_total", "counter", wire::refusals_metric.help);
    for (std::size_t index = 0; index < refusal_texts.size(); ++index)
        page.sample("kvbus_refusals_total", fmt::format(R"(reason="{}")", refusal_texts[index].label),
                    figures.refusals[index]);
}

void add_gateway(Exposition& page, const Gateway& gateway) {
    const SharedState& shared = gateway.shared;
    page.gauge("etcd_server_has_leader", "1 while the cluster has a leader.",
               gateway.cluster.has_leader() ? 1 : 0);
    page.gauge("etcd_server_version", "The version of etcd's API.", 1,
               fmt::format(R"(server_version="{}")", etcd_version));
    page.gauge("etcd_cluster_version", "The major and minor version of etcd's API.", 1,
               fmt::format(R"(cluster_version="{}")", etcd_version.substr(0, etcd_version.rfind('.'))));
    page.counter("etcd_server_health_success", "Checks of /health that passed.",
                 shared.meter.passed_health_checks);
    page.counter("etcd_server_health_failures", "Checks of /health that failed.",
                 shared.meter.failed_health_checks);
    page.gauge("process_open_fds", "Open file descriptors.", count_open_files());
    page.gauge("process_max_fds", "The limit on open file descriptors.", open_files_max());
    add_watches(page, shared);
    if (!gateway.options.is_in_process) {
        add_certificate(page, shared.certificate_expiry.get());
        add_overload(page, shared.overload, shared.queued_calls.used());
    }
    add_client_requests(page, shared.meter);
    page.counter("etcd_server_proposals_failed_total",
                 "Writes and transactions that were unavailable or timed out.", failed_writes(shared.meter));
    page.counter("etcd_network_client_grpc_received_bytes_total", "Size of clients' requests.",
                 shared.meter.received_bytes);
    page.counter("etcd_network_client_grpc_sent_bytes_total", "Size of replies to clients.",
                 shared.meter.sent_bytes);
    add_methods(page, shared.meter);
}

void add_raft(Exposition& page, const wire::NodeStatus& node) {
    page.gauge("etcd_server_id", "The id of this member.", 1,
               fmt::format(R"(server_id="{:x}")", node.header.node.value));
    page.gauge("etcd_server_is_leader", "1 while this member leads.",
               node.header.leader == node.header.node ? 1 : 0);
    page.gauge("etcd_server_is_learner", "1 while this member is a learner.", node.is_learner ? 1 : 0);
    page.counter("etcd_server_leader_changes_seen_total", "Changes of the leader that the member has seen.",
                 node.leader_changes);
    page.gauge("etcd_server_proposals_committed_total", "The last log index that is committed.", node.commit);
    page.gauge("etcd_server_proposals_applied_total", "The last log index that is applied.", node.applied);
    page.gauge("etcd_server_proposals_pending", "Requests that wait for a quorum.", node.requests_under_way);
    page.counter("etcd_server_heartbeat_send_failures_total",
                 "Times that the leader was over two heartbeat intervals late.", node.late_heartbeats);
    page.counter("etcd_server_slow_apply_total", "Batches of writes that took over 100 ms to apply.",
                 node.slow_applies);
    page.counter("etcd_server_slow_read_indexes_total", "ReadIndex requests that had to be repeated.",
                 node.slow_read_indexes);
    page.counter("etcd_server_read_indexes_failed_total", "Times that reads got no ReadIndex in time.",
                 node.failed_read_indexes);
    page.counter("etcd_disk_wal_write_bytes_total", "Size of the entries written to the log.",
                 node.log_bytes_written);
}

// The state is in memory, so memory is what the quota limits and what defragmentation frees.
void add_store(Exposition& page, const wire::NodeStatus& node, std::uint64_t gateway_quota) {
    page.counter("etcd_mvcc_put_total", "Puts that the member has applied.", node.operations.puts);
    page.counter("etcd_mvcc_delete_total", "Deletes that the member has applied.", node.operations.deletes);
    page.counter("etcd_mvcc_txn_total", "Transactions that the member has applied.",
                 node.operations.transactions);
    page.counter("etcd_mvcc_range_total", "Reads that the member has served.", node.reads_served);
    page.counter("etcd_debugging_server_lease_expired_total", "Leases that have expired.",
                 node.operations.expired_leases);
    page.gauge("etcd_debugging_mvcc_keys_total", "Keys in the store.", node.keys);
    page.gauge("etcd_debugging_mvcc_current_revision", "The last revision that the member has.",
               node.header.revision.value);
    page.gauge("etcd_debugging_mvcc_compact_revision", "The first revision that can be read.",
               node.compacted.value);
    page.gauge("etcd_mvcc_db_total_size_in_bytes",
               "Memory of the state, with what defragmentation would free.",
               node.memory_bytes + node.fragmented_bytes);
    page.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Memory of the state.", node.memory_bytes);
    const auto [lower, higher] = std::minmax(gateway_quota, node.memory_limit_bytes);
    if (higher > 0)
        page.gauge("etcd_server_quota_backend_bytes", "The lower of memory-limit and quota-backend-bytes.",
                   lower > 0 ? lower : higher);
    constexpr std::string_view syncs = "etcd_disk_wal_fsync_duration_seconds",
                               commits = "etcd_disk_backend_commit_duration_seconds";
    page.describe(syncs, "histogram", "Latency of WAL syncs (fsync).");
    page.histogram(syncs, {}, node.syncs);
    page.describe(commits, "histogram", "Time to apply a batch of writes to the state, which is in memory.");
    page.histogram(commits, {}, node.applies);
}

void add_links(Exposition& page, const wire::NodeStatus& node) {
    constexpr std::string_view active = "etcd_network_active_peers";
    page.describe(active, "gauge", "1 while this member hears from the peer.");
    for (const PeerStatus& peer : node.peers)
        page.sample(active,
                    fmt::format(R"(Local="{:x}",Remote="{:x}")", node.header.node.value, peer.id.value),
                    peer.is_silent() ? 0 : 1);
    const auto label = [](std::string_view name, const wire::LinkStatus& link) {
        return fmt::format(R"({}="{:x}")", name, link.peer.value);
    };
    const auto add = [&](std::string_view name, std::string_view help, std::string_view direction,
                         std::uint64_t wire::LinkStatus::*figure) {
        page.describe(name, "counter", help);
        for (const wire::LinkStatus& link : node.links)
            page.sample(name, label(direction, link), link.*figure);
    };
    add("etcd_network_peer_sent_bytes_total", "Size of messages to a member.", "To",
        &wire::LinkStatus::sent_bytes);
    add("etcd_network_peer_received_bytes_total", "Size of messages from a member.", "From",
        &wire::LinkStatus::received_bytes);
    add("etcd_network_peer_sent_failures_total",
        "Messages to a member that was not connected or did not read.", "To",
        &wire::LinkStatus::send_failures);
    constexpr std::string_view round_trips = "etcd_network_peer_round_trip_time_seconds";
    page.describe(round_trips, "histogram", "Round trips to a member, measured once a second.");
    for (const wire::LinkStatus& link : node.links)
        page.histogram(round_trips, label("To", link), link.round_trips);
}

// A stand-alone kvetcd adds its own process to that of the node.
void add_processes(Exposition& page, const wire::NodeStatus& node, bool is_stand_alone) {
    page.gauge("process_resident_memory_bytes", "Resident memory of the member.",
               node.rss_bytes + (is_stand_alone ? resident_bytes() : 0));
    page.gauge("process_start_time_seconds", "Unix time at which the member started.",
               (node.time_of_day_ms - node.uptime_ms) / 1000);
    constexpr std::string_view cpu = "process_cpu_seconds_total";
    page.describe(cpu, "counter", "CPU time of the member.");
    page.seconds(cpu, {}, node.cpu_us + (is_stand_alone ? to_microseconds(process_cpu_time()) : 0));
}

}  // namespace

std::string metrics_page(const Gateway& gateway) {
    Exposition page;
    add_gateway(page, gateway);
    if (const wire::NodeStatus* node = gateway.cluster.own_status()) {
        add_raft(page, *node);
        add_store(page, *node, gateway.options.quota_bytes);
        add_links(page, *node);
        add_processes(page, *node, !gateway.options.is_in_process);
    }
    return std::move(page.text);
}

}  // namespace kvbus::etcd
