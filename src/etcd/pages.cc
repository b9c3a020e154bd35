#include "etcd/pages.h"

#include <cstdint>

namespace kvbus::etcd {
namespace {

bool has_parameter(std::string_view query, const std::string& parameter) {
    return ("&" + std::string(query) + "&").find("&" + parameter + "&") != std::string::npos;
}

// In etcd's words; empty when all is well.
std::string trouble_of(const ClusterView& cluster, std::string_view query) {
    if (const EndpointStatus* own = cluster.own_status()) {
        for (const Alarm& alarm : own->alarms) {
            const std::string name(etcd_name_of(alarm));
            if (!has_parameter(query, "exclude=" + name)) return "ALARM " + name;
        }
    }
    if (cluster.has_leader() || (has_parameter(query, "serializable=true") && cluster.hears_any_node()))
        return "";
    return "RAFT NO LEADER";
}

std::string gauge(const std::string& name, const std::string& help, std::uint64_t value) {
    return "# HELP " + name + " " + help + "\n# TYPE " + name + " gauge\n" + name + " " +
           std::to_string(value) + "\n";
}

std::string metrics_of(const Gateway& gateway) {
    const ClusterView& cluster = gateway.cluster;
    std::string text =
        gauge("etcd_server_has_leader", "1 while the cluster has a leader.", cluster.has_leader() ? 1 : 0) +
        gauge("etcd_debugging_mvcc_watcher_total", "Watches of this kvetcd's clients.", gateway.watches);
    if (cluster.own_status() == nullptr) return text;
    const EndpointStatus& status = *cluster.own_status();
    return text +
           gauge("etcd_server_is_leader", "1 while this node leads.",
                 status.header.leader == status.header.node ? 1 : 0) +
           gauge("etcd_mvcc_db_total_size_in_bytes", "Log and snapshots on this node's disk.",
                 status.disk_bytes) +
           gauge("etcd_debugging_mvcc_keys_total", "Keys in the store.", status.keys);
}

}  // namespace

std::optional<Page> page_at(std::string_view path, std::string_view query, const Gateway& gateway) {
    if (path == "/version") {
        const std::string version(etcd_version);
        return Page{200, Content::json,
                    R"({"etcdserver":")" + version + R"(","etcdcluster":")" + version + "\"}"};
    }
    if (path == "/health") {
        const std::string trouble = trouble_of(gateway.cluster, query);
        return Page{trouble.empty() ? 200 : 503, Content::json,
                    std::string(R"({"health":")") + (trouble.empty() ? "true" : "false") + R"(","reason":")" +
                        trouble + "\"}"};
    }
    if (path == "/readyz") {
        const std::string trouble = trouble_of(gateway.cluster, "exclude=NOSPACE");
        return Page{trouble.empty() ? 200 : 503, Content::text, (trouble.empty() ? "ok" : trouble) + "\n"};
    }
    if (path == "/livez") {
        const bool is_live = gateway.cluster.outage().empty();
        return Page{is_live ? 200 : 503, Content::text,
                    is_live ? "ok\n" : "no node answers; see kvetcd's log\n"};
    }
    if (path == "/metrics") return Page{200, Content::text, metrics_of(gateway)};
    return std::nullopt;
}

std::string_view etcd_name_of(const Alarm& alarm) {
    return alarm.type == "CORRUPT" ? "CORRUPT" : "NOSPACE";
}

}  // namespace kvbus::etcd
