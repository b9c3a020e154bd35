// Each series that etcd's alerts and dashboards use shows the right figure.
#include <map>
#include <sstream>

#include "etcd/calls/api.h"
#include "etcd/pages.h"

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;

class EtcdMetrics : public ::testing::Test, protected TestApi {
  protected:
    void expect(const std::map<std::string, double>& expected) {
        advance(1s);
        std::map<std::string, double> samples;
        std::istringstream page(metrics_page(gateway));
        for (std::string line; std::getline(page, line);)
            if (!line.starts_with('#'))
                samples[line.substr(0, line.rfind(' '))] = std::stod(line.substr(line.rfind(' ')));
        for (const auto& [series, value] : expected)
            EXPECT_EQ(samples.contains(series) ? samples[series] : absent, value) << series;
    }

    static constexpr double absent = -1;
};

TEST_F(EtcdMetrics, OfTheNode) {
    change_status = [](wire::NodeStatus& node) {
        node.header.leader = NodeId{26};
        node.header.revision = Revision{2};
        node.is_learner = true;
        node.leader_changes = 3, node.commit = 4, node.applied = 5, node.requests_under_way = 6;
        node.late_heartbeats = 7, node.slow_applies = 8, node.slow_read_indexes = 9,
        node.failed_read_indexes = 10;
        node.log_bytes_written = 11, node.reads_served = 12, node.keys = 13, node.compacted = Revision{14};
        node.operations.puts = 15, node.operations.deletes = 16, node.operations.transactions = 17;
        node.operations.expired_leases = 18, node.memory_bytes = 19, node.fragmented_bytes = 100;
        node.rss_bytes = 20, node.cpu_us = 21'000'000, node.time_of_day_ms = 30'000, node.uptime_ms = 8000;
        node.peers = {{.id = NodeId{26}}, {.id = NodeId{27}, .silence_ms = 60'000}};
        node.links = {{NodeId{26}, 23, 24, 25}};
    };
    expect({{"etcd_server_is_leader", 0},
            {"etcd_server_has_leader", 1},
            {"etcd_server_is_learner", 1},
            {"etcd_debugging_mvcc_current_revision", 2},
            {"etcd_server_leader_changes_seen_total", 3},
            {"etcd_server_proposals_committed_total", 4},
            {"etcd_server_proposals_applied_total", 5},
            {"etcd_server_proposals_pending", 6},
            {"etcd_server_heartbeat_send_failures_total", 7},
            {"etcd_server_slow_apply_total", 8},
            {"etcd_server_slow_read_indexes_total", 9},
            {"etcd_server_read_indexes_failed_total", 10},
            {"etcd_disk_wal_write_bytes_total", 11},
            {"etcd_mvcc_range_total", 12},
            {"etcd_debugging_mvcc_keys_total", 13},
            {"etcd_debugging_mvcc_compact_revision", 14},
            {"etcd_mvcc_put_total", 15},
            {"etcd_mvcc_delete_total", 16},
            {"etcd_mvcc_txn_total", 17},
            {"etcd_debugging_server_lease_expired_total", 18},
            {"etcd_mvcc_db_total_size_in_use_in_bytes", 19},
            {"etcd_mvcc_db_total_size_in_bytes", 119},
            {"process_resident_memory_bytes", 20},
            {"process_cpu_seconds_total", 21},
            {"process_start_time_seconds", 22},
            {R"(etcd_network_peer_sent_bytes_total{To="1a"})", 23},
            {R"(etcd_network_peer_received_bytes_total{From="1a"})", 24},
            {R"(etcd_network_peer_sent_failures_total{To="1a"})", 25},
            {R"(etcd_network_active_peers{Local="1",Remote="1a"})", 1},
            {R"(etcd_network_active_peers{Local="1",Remote="1b"})", 0}});
}

TEST_F(EtcdMetrics, TheQuotaIsTheLowerOfTwoLimits) {
    for (const auto& [of_api, of_node, shown] :
         {std::tuple{5, 7, 5.0}, {7, 5, 5.0}, {0, 7, 7.0}, {7, 0, 7.0}, {0, 0, absent}}) {
        options.quota_bytes = static_cast<std::uint64_t>(of_api);
        change_status = [limit = of_node](wire::NodeStatus& node) { node.memory_limit_bytes = limit; };
        expect({{"etcd_server_quota_backend_bytes", shown}});
    }
}

TEST_F(EtcdMetrics, OfCallsAndWatches) {
    open("Watch/Watch").leave();
    TestCall& stream = open("Watch/Watch");
    pb::WatchRequest watch;
    watch.mutable_create_request()->set_key("k");
    for (int count = 0; count < 3; ++count)
        stream.send(watch);
    settle();
    call("KV/Put", put_of("k", "v"));
    call("KV/Put", put_of("", "v"));
    delays = [](const wire::Request& request) {
        return std::holds_alternative<machine::Command>(request.body) ||
               std::holds_alternative<wire::RangeRequest>(request.body);
    };
    start("KV/Put", put_of("k", "v"));
    start("KV/Put", put_of("k", "v"), {.timeout = 1s, .is_grpc = true});
    start("KV/Range", range_of("k"));
    advance(8s);
    const std::string puts = R"(grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"})";
    const std::string watches =
        R"(grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"})";
    expect(
        {{"etcd_server_proposals_failed_total", 2},
         {"grpc_server_started_total{" + puts, 4},
         {"grpc_server_msg_received_total{" + puts, 4},
         {"grpc_server_msg_sent_total{" + puts, 1},
         {"grpc_server_handling_seconds_count{" + puts, 4},
         {R"(grpc_server_handled_total{grpc_code="InvalidArgument",)" + puts, 1},
         {R"(grpc_server_handled_total{grpc_code="NotFound",)" + puts, 0},
         {"grpc_server_started_total{" + watches, 2},
         {R"(etcd_server_client_requests_total{client_api_version="unknown",type="stream"})", 2},
         {R"(etcd_server_client_requests_total{client_api_version="unknown",type="unary"})", 5},
         {"etcd_debugging_mvcc_watch_stream_total", 1},
         {"etcd_debugging_mvcc_watcher_total", 3},
         {"etcd_debugging_mvcc_slow_watcher_total", 0},
         {"etcd_debugging_mvcc_events_total", 3},
         {"etcd_network_client_grpc_received_bytes_total", static_cast<double>(shared.meter.received_bytes)},
         {"etcd_network_client_grpc_sent_bytes_total", static_cast<double>(shared.meter.sent_bytes)},
         {"kvbus_queued_calls", absent}});
}

}  // namespace
}  // namespace kvbus::etcd
