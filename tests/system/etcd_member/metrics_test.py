"""etcd's metrics follow what happens, and the port for monitoring serves no data."""
from etcd_api.fixture import b64
from etcd_member.fixture import MemberCase


class Metrics(MemberCase):
    def test_calls_are_counted_by_their_outcome(self):
        self.run_member("m1", "--quota-backend-bytes=50000000")
        for _ in range(3):
            self.put("key", "v" * 10_000, node="m1")
        self.ctl("m1", "get key")
        self.ctl_fails("m1", "get key --rev 100", "future revision")
        handled = 'grpc_server_handled_total{grpc_code="%s",grpc_method="%s",grpc_service="etcdserverpb.KV",grpc_type="unary"}'
        self.assertEqual([self.metric("m1", handled % each) for each in (("OK", "Put"), ("OK", "Range"), ("OutOfRange", "Range"))], [3, 1, 1])
        self.assertEqual(self.metric("m1", 'grpc_server_handling_seconds_count{grpc_method="Put".*'), 3)
        self.assertGreater(self.metric("m1", "etcd_network_client_grpc_received_bytes_total"), 30_000)
        self.assertGreater(self.metric("m1", "etcd_network_client_grpc_sent_bytes_total"), 10_000)
        self.assertEqual(self.metric("m1", "etcd_server_quota_backend_bytes"), 50_000_000)
        self.await_metric("m1", "etcd_mvcc_db_total_size_in_use_in_bytes", lambda size: 30_000 < size < 1_000_000)
        for histogram in ("wal_fsync", "backend_commit"):
            self.await_metric("m1", f"etcd_disk_{histogram}_duration_seconds_count", lambda count: count >= 3)

        watch = self.background("watch", f"etcdctl --endpoints 127.0.0.1:{self.ports['m1']} watch key")
        self.await_metric("m1", 'grpc_server_started_total{grpc_method="Watch".*', lambda count: count == 1)
        watch.kill()
        self.await_metric("m1", 'grpc_server_handled_total{grpc_code="Canceled",grpc_method="Watch".*', lambda count: count == 1)

    def test_links_are_measured_by_member(self):
        self.bootstrap(["m1", "m2"])
        to_m2 = f'{{To="{self.members("m1")["m2"]["ID"]:x}"}}'
        self.put("key", "v" * 500_000, node="m1")
        self.await_metric("m1", "etcd_network_peer_sent_bytes_total" + to_m2, lambda size: size > 500_000)
        self.await_metric("m2", "etcd_network_peer_received_bytes_total.*", lambda size: size > 500_000)
        self.await_metric("m1", "etcd_network_peer_round_trip_time_seconds_sum" + to_m2, lambda seconds: 0 < seconds < 30)
        failures = self.metric("m1", "etcd_network_peer_sent_failures_total" + to_m2)
        self.kill("m2")
        self.await_metric("m1", "etcd_network_peer_sent_failures_total" + to_m2, lambda count: count > failures + 5)
        self.assertNotEqual(self.open("kv/put", {"key": b64("key")}, node="m1").status, 200)
        self.assertEqual(self.metric("m1", "etcd_server_proposals_failed_total"), 1)
        self.await_metric("m1", "etcd_server_has_leader", lambda has: not has)
        self.assertEqual((self.page("m1", "/livez")[0], self.page("m1", "/readyz")[0]), (200, 503))

    def test_the_port_for_monitoring_and_a_disabled_gateway_serve_no_method(self):
        self.run_member("m1", "--enable-grpc-gateway=false")
        self.assertEqual(self.page("m1", "/health")[0], 200)
        self.says(f"etcdctl --endpoints 127.0.0.1:{self.ports['m1'] + 2} put key value", 1, "unknown method")
        self.assertEqual(self.open("kv/put", {"key": b64("key")}, node="m1").status, 404)
        self.assertEqual(self.ctl("m1", "get key"), "")
