#include "admin/metrics.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "http/exposition.h"
#include "wire/schema/status.h"

namespace kvbus::admin {
namespace {

struct Exposition : wire::Visitor {
    http::Exposition page;

    static std::string full(std::string_view name) { return fmt::format("kvbus_{}", name); }

    void describe(const wire::Metric& metric) { page.describe(full(metric.name), metric.type, metric.help); }
    void sample(std::string_view name, std::string_view labels, std::uint64_t value) {
        page.sample(full(name), labels, value);
    }
    void sample(std::string_view name, std::string_view labels, std::chrono::microseconds time) {
        page.seconds(full(name), labels, static_cast<std::uint64_t>(time.count()));
    }
    void single(const wire::Metric& metric, const auto& value, std::string_view labels = {}) {
        describe(metric);
        sample(metric.name, labels, value);
    }
    void histogram(std::string_view name, const std::string& labels, const Latencies& latencies) {
        page.histogram(full(name), labels, latencies);
    }

    void each_peer(const wire::Metric& metric, const std::vector<PeerStatus>& peers, const auto& value_of) {
        if (!peers.empty()) describe(metric);
        for (const PeerStatus& peer : peers)
            sample(metric.name, fmt::format("peer=\"{}\"", peer.name), value_of(peer));
    }

    void operator()(std::string_view field, std::uint64_t value, const wire::Metric& metric) {
        if (!field.ends_with("_us") && !field.ends_with("_ms")) return single(metric, value);
        single(metric, std::chrono::microseconds(field.ends_with("_us") ? value : value * 1000));
    }
    void operator()(std::string_view /*field*/, Revision revision, const wire::Metric& metric) {
        single(metric, revision.value);
    }
    void operator()(std::string_view /*field*/, const auto& /*value*/) {}
};

void add_role(Exposition& out, const wire::NodeStatus& status) {
    const bool leads = status.role == "leader";
    out.single(wire::gauge("raft_term", "The current term."), status.header.term);
    out.single(wire::gauge("raft_has_leader", "1 when the member knows a leader."),
               status.header.leader ? 1 : 0);
    out.single(wire::gauge("raft_is_leader", "1 when the member leads."), leads ? 1 : 0);
    out.single(wire::gauge("is_witness", "1 when the member is a witness."),
               status.role == "witness" ? 1 : 0);
    out.each_peer(wire::gauge("peer_silence_seconds", "Time since the last message of a member."),
                  status.peers,
                  [](const PeerStatus& peer) { return std::chrono::milliseconds(peer.silence_ms); });
    out.each_peer(wire::gauge("peer_runs_twice", "1 when two processes run as that member."), status.peers,
                  [](const PeerStatus& peer) { return peer.runs_twice ? 1 : 0; });
    if (!leads) return;
    out.each_peer(wire::gauge("raft_follower_lag_entries", "Entries that a follower has not acknowledged."),
                  status.peers, [](const PeerStatus& peer) { return peer.lag; });
}

void add_histograms(Exposition& out, const wire::NodeStatus& status) {
    constexpr wire::Metric syncs{"histogram", "disk_sync_duration_seconds", "Latency of WAL syncs (fsync)."};
    constexpr wire::Metric requests{"histogram", "request_duration_seconds",
                                    "Latency of client requests at this member."};
    out.describe(syncs);
    out.histogram(syncs.name, "", status.syncs);
    if (!status.requests.empty()) out.describe(requests);
    for (const auto& [type, latencies] : status.requests)
        out.histogram(requests.name, fmt::format("type=\"{}\"", type), latencies);
}

}  // namespace

std::string metrics_of(const wire::NodeStatus& status, bool is_healthy) {
    Exposition out;
    out.single(wire::gauge("node_info", "The member's name, release and cluster id."), 1,
               fmt::format(R"(name="{}",version="{}",cluster_id="{:x}")", status.name, status.version,
                           status.header.cluster.value));
    out.single(wire::gauge("healthy", "1 while /health succeeds."), is_healthy ? 1 : 0);
    out.single(wire::gauge("revision", "The last revision that the member has."),
               status.header.revision.value);
    out.describe(wire::gauge("alarm", "1 while this alarm is active."));
    for (const char* type : {"NOSPACE", "MEMORY", "CORRUPT", "SPLIT", "WITNESS"})
        out.sample("alarm", fmt::format("type=\"{}\"", type),
                   std::ranges::count(status.alarms, type, &Alarm::type));
    add_role(out, status);
    wire::fields(out, status);
    out.describe(wire::refusals_metric);
    for (const wire::RefusalCount& each : status.refusals)
        out.sample(wire::refusals_metric.name, fmt::format("reason=\"{}\"", each.reason), each.total);
    add_histograms(out, status);
    return std::move(out.page.text);
}

}  // namespace kvbus::admin
