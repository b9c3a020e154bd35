"""WebSockets, the metrics of monitoring agents, JSON logs, and the expiry of certificates."""
import json
import time

import websocket

from etcd_api.fixture import b64, prefix, text_of
from etcd_member.fixture import MemberCase
from harness.certificates import AUTHORITY, OWN_ADDRESSES, issue, issue_host, make_nearly_expired
from harness.cluster import PATIENCE, wait_for
from harness.conditions import HOST
from kvctl.client_url import ClientUrlCase


class WebSockets(MemberCase):
    def setUp(self):
        super().setUp()
        self.run_member("m1")

    def dial(self, path, suppress_origin=True, **options):
        socket = websocket.create_connection(f"ws://{HOST}:{self.ports['m1']}/v3/{path}", PATIENCE, suppress_origin=suppress_origin, **options)
        self.addCleanup(socket.close)
        return socket

    @staticmethod
    def ask(socket, **request):
        socket.send(json.dumps(request))
        return json.loads(socket.recv())

    def test_watches_progress_and_large_revisions(self):
        socket = self.dial("watch")
        for id, name in enumerate(("/a/", "/b/"), 1):
            self.assertTrue(self.ask(socket, create_request=dict(prefix(name), watch_id=id, prev_kv=True))["result"]["created"])
        for number in range(20):
            self.put(f"/b/{number}", "v" * 1_000_000, node="m1")
            self.assertEqual(json.loads(socket.recv())["result"]["watch_id"], "2")
        self.assertEqual(len(self.ask(self.dial("kv/range"), **prefix("/b/"))["kvs"]), 20)
        self.call("kv/deleterange", prefix("/b/"), node="m1")
        socket.ping()
        self.assertEqual(len(json.loads(socket.recv())["result"]["events"]), 20)
        revision = self.put("/other", "", node="m1")
        self.assertEqual(int(self.ask(socket, progress_request={})["result"]["header"]["revision"]), revision)
        socket.close()
        self.await_metric("m1", "etcd_debugging_mvcc_watcher_total", lambda count: count == 0)

    def test_rights_and_origin_count_as_in_a_post(self):
        self.assertRaisesRegex(websocket.WebSocketBadStatusException, "403", self.dial, "watch", suppress_origin=False)
        self.put("app/k", "v", node="m1")
        root = self.client("m1")
        root.UserAdd(name="root", password="pw")
        root.RoleAdd(name="root")
        root.UserGrantRole(user="root", role="root")
        root.AuthEnable()
        token = root.log_in("root").add_user("app", b"app").token
        self.assertIn("user name is empty", self.ask(self.dial("kv/range"), key=b64("app/k"))["error"])
        for options in (dict(header={"Authorization": token}), dict(subprotocols=["Bearer", token])):
            self.assertEqual(text_of(self.ask(self.dial("kv/range", **options), key=b64("app/k"))["kvs"][0]["value"]), "v")
            self.assertIn("permission denied", self.ask(self.dial("watch", **options), create_request=prefix("other/"))["result"]["cancel_reason"])


class Monitoring(MemberCase):
    def test_the_metrics_of_agents_count_what_happened(self):
        self.bootstrap_three()
        watch = self.m1.watch(key=b"k", range_end=b"l")
        watch.next()
        self.m1.Put(key=b"k1", lease=int(self.m1.LeaseGrant(TTL=2)["ID"]))
        self.m1.Txn(success=[dict(request_put=dict(key=b"k2")), dict(request_put=dict(key=b"k3"))])
        self.m1.DeleteRange(key=b"k2")
        self.m1.Range(key=b"k3")
        self.page("m1", "/health")
        for sample, value in {"etcd_debugging_server_lease_expired_total": 1, "etcd_mvcc_put_total": 3, "etcd_mvcc_delete_total": 1, "etcd_mvcc_txn_total": 1,
                              "etcd_debugging_mvcc_events_total": 5, "etcd_debugging_mvcc_watch_stream_total": 1, "etcd_server_health_success": 1,
                              "etcd_network_active_peers.*": 2, 'etcd_cluster_version{cluster_version="3.6"}': 1,
                              'grpc_server_msg_received_total{grpc_method="Put".*': 1, 'grpc_server_msg_sent_total{grpc_method="Watch".*': 5}.items():
            self.await_metric("m1", sample, lambda found: found == value)
        for sample in ("etcd_mvcc_range_total", "etcd_disk_wal_write_bytes_total", "etcd_server_client_requests_total.*"):
            self.assertGreater(self.metric("m1", sample), 0, sample)
        self.assertTrue(10 < self.metric("m1", "process_open_fds") < self.metric("m1", "process_max_fds"))
        self.assertAlmostEqual(self.metric("m1", "process_start_time_seconds"), time.time(), delta=5 * PATIENCE)

        self.kill("m2")
        self.kill("m3")
        self.m1.attempt("Range", timeout=3, key=b"k")
        self.page("m1", "/health")
        for sample in ("etcd_server_health_failures", "etcd_server_read_indexes_failed_total"):
            self.await_metric("m1", sample, lambda count: count > 0)
        self.await_metric("m1", "etcd_network_active_peers.*", lambda count: count == 0)

    def test_the_logger_zap_writes_etcds_fields(self):
        for name, flags, fields in (("m1", [], {"level", "ts", "msg"}), ("m2", ["--log-format=json"], {"level", "ts", "msg", "time", "message"})):
            self.run_member(name, "--logger=zap", "--max-request-bytes=1GiB", *flags)
            self.stop(name)
            for line in self.log(name).splitlines():
                self.assertEqual(json.loads(line).keys(), fields)
        self.assertIn('"level":"warn"', self.log("m1"))
        self.assertIn('"level":"warning"', self.log("m2"))
        self.run_member("m3", "--logger=zap", "--log-format=console")
        self.assertNotIn("{", self.log("m3"))


class Certificates(ClientUrlCase):
    peer_scheme = "https"

    def test_doctor_and_a_metric_warn_until_the_renewal(self):
        issue_host(self, "peer")
        self.bootstrap(["m1"], "--peer-cert-file=peer.crt", "--peer-key-file=peer.key", "--peer-trusted-ca-file=ca.crt")
        self.await_metric("m1", "kvbus_certificate_expiry_timestamp", lambda at: abs(at - time.time() - 2 * 86400) < 3600)
        self.assertNotIn("certificate-expiry", self.findings())
        for name in ("server", "peer"):
            make_nearly_expired(self, name)
            self.await_metric("m1", "kvbus_certificate_expires_soon", lambda is_soon: is_soon)
            wait_for(lambda: f"a certificate in {name}.crt of m1 expires in 23h" in self.findings(), self.findings)
            issue_host(self, name)
            self.await_metric("m1", "kvbus_certificate_expires_soon", lambda is_soon: not is_soon)

    def test_the_expiry_is_that_of_the_first_certificate_of_the_chain_to_end(self):
        def issue_chain(days):
            issue(self, "upper", extensions=AUTHORITY, days=days[0])
            issue(self, "lower", issuer="upper", extensions=AUTHORITY, days=days[1])
            issue(self, "next", issuer="lower", extensions=f"subjectAltName={OWN_ADDRESSES}", days=days[2])
            self.sh("cat lower.crt upper.crt >>next.crt; mv next.key server.key; mv next.crt server.crt")

        issue(self, "ca", issuer=None, extensions=AUTHORITY, days=9)
        for name in ("server", "root"):
            issue_host(self, name)
        self.bootstrap(["m1"], "--peer-cert-file=server.crt", "--peer-key-file=server.key", "--peer-trusted-ca-file=ca.crt")
        for days in ((3, 20, 20), (20, 4, 20), (20, 20, 5), (20, 20, 20)):
            issue_chain(days)
            end = time.time() + min(*days, 9) * 86400
            self.await_metric("m1", "kvbus_certificate_expiry_timestamp", lambda at: abs(at - end) < 3600)
