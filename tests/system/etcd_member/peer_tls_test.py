"""Only holders of an accepted certificate get through the peer port, and nothing passes it in the clear."""
import re
import socket
import ssl
import threading

from etcd_member.fixture import READY, MemberCase
from harness.certificates import issue_authority, issue_host, revoke
from harness.cluster import PATIENCE
from harness.ports import reserve_ports


class PeerTls(MemberCase):
    peer_scheme = "https"

    def setUp(self):
        super().setUp()
        issue_authority(self, "ca")
        for name in ("m1", "m2", "m3"):
            issue_host(self, name)

    def flags_of(self, name):
        return [*super().flags_of(name), f"--peer-cert-file={name}.crt", f"--peer-key-file={name}.key", "--peer-trusted-ca-file=ca.crt"]

    def admits(self, name, line=b"kvbus peer\n"):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.dir / "ca.crt")
        if name:
            context.load_cert_chain(self.dir / f"{name}.crt", self.dir / f"{name}.key")
        try:
            with socket.create_connection(("127.0.0.1", self.ports["m1"] + 1), PATIENCE) as plain:
                with context.wrap_socket(plain, server_hostname="127.0.0.1") as connection:
                    connection.sendall(line)
                    return connection.recv(100) != b""
        except (ssl.SSLError, ConnectionError):
            return False

    def test_which_certificates_get_in(self):
        issue_authority(self, "other-ca")
        issue_host(self, "foreign", issuer="other-ca", common_name="m2")
        issue_host(self, "unlisted")
        issue_host(self, "elsewhere", hosts="IP:192.0.2.1", common_name="m2")
        issue_host(self, "by-name", hosts="DNS:localhost", common_name="m2")
        issue_host(self, "server-only", usage="serverAuth", common_name="m2")
        self.bootstrap(["m1"], "--peer-cert-allowed-cn=m1,m2")
        names = ["m2", "by-name", None, "foreign", "unlisted", "elsewhere", "server-only"]
        self.assertEqual([name for name in names if self.admits(name)], ["m2", "by-name"])
        self.assertEqual([name for name in ("joiner", "root", "gateway", "tunnel", "../kvbus.run/root") if self.admits("m2", f"kvbus {name}\n".encode())],
                         ["joiner"])
        self.stop("m1")
        self.run_member("m1", "--peer-skip-client-san-verification", "--peer-cert-allowed-hostname=192.0.2.1")
        self.assertEqual([name for name in names if self.admits(name)], ["elsewhere"])

    def test_a_member_talks_only_to_a_server_with_the_right_certificate(self):
        issue_authority(self, "other-ca")
        for options, reason in (({"issuer": "other-ca"}, "local issuer"), ({"hosts": "IP:192.0.2.1"}, "IP address mismatch"),
                                ({"usage": "clientAuth"}, "purpose")):
            issue_host(self, "m2", **options)
            for name in ("m2", "m1"):
                self.run_member(name, *self.first_start(name, ["m1", "m2"]), wait=False)
            self.wait_for_log("m1", reason)
            self.stop_all()
        self.assertNotIn(READY, self.log("m1"))

    def test_a_member_listens_only_on_the_ports_of_its_flags(self):
        self.bootstrap(["m1"])
        pid = self.nodes["m1"].pid
        ports = {int(port) for port in re.findall(rf":(\d+) .*pid={pid},", self.sh("ss -Hltunp"))}
        self.assertEqual(ports, set(range(self.ports["m1"], self.ports["m1"] + 3)))
        self.assertEqual(self.sh("stat -c %a m1.etcd/kvbus.run").strip(), "700")

    def test_idle_connections_keep_no_member_out(self):
        self.bootstrap(["m1"])
        for _ in range(300):
            self.enterContext(socket.create_connection(("127.0.0.1", self.ports["m1"] + 1), PATIENCE))
        self.assertTrue(self.admits("m2"))

    def test_a_revocation_cuts_a_member_off_and_a_renewal_brings_it_back(self):
        revoke(self)
        self.bootstrap(["m1", "m2", "m3"], "--peer-crl-file=crl.pem")
        revoke(self, "m3")
        self.await_metric("m3", "etcd_server_has_leader", lambda has: not has)
        self.eventually(f"etcdctl --endpoints 127.0.0.1:{self.ports['m1']} put key value")
        issue_host(self, "m3")
        self.await_metric("m3", "etcd_server_has_leader", bool)
        self.assertEqual(self.ctl("m3", "get key"), "key\nvalue")

    def tap(self, listener, port, seen):
        def copy(source, target):
            try:
                while piece := source.recv(65536):
                    seen.extend(piece)
                    target.sendall(piece)
                target.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass
        try:
            while True:
                pair = [self.enterContext(listener.accept()[0]), self.enterContext(socket.create_connection(("127.0.0.1", port)))]
                for ends in (pair, pair[::-1]):
                    threading.Thread(target=copy, args=ends, daemon=True).start()
        except OSError:
            pass

    def test_no_value_passes_in_the_clear(self):
        port, seen = reserve_ports(1), bytearray()
        self.bootstrap(["m1"])
        self.ctl("m1", f"member add m2 --peer-urls https://127.0.0.1:{port}")
        self.run_member("m2", f"--initial-advertise-peer-urls=https://127.0.0.1:{port}", "--initial-cluster-state=existing",
                        f"--initial-cluster=m1={self.peer_url('m1')},m2=https://127.0.0.1:{port}", wait=False)
        self.wait_for_log("m2", " joins ")
        listener = self.enterContext(socket.create_server(("127.0.0.1", port)))
        threading.Thread(target=self.tap, args=(listener, self.ports["m2"] + 1, seen), daemon=True).start()
        self.wait_for_log("m2", READY)
        self.put("key", "secret" * 100_000, node="m1")
        self.assertEqual(len(self.ctl("m2", "get key --print-value-only")), 600_000)
        self.assertGreater(len(seen), 600_000)
        self.assertFalse(b"secret" in seen)


class AutoTls(MemberCase):
    peer_scheme = "https"

    def test_members_with_self_signed_certificates_form_a_cluster(self):
        self.bootstrap(["m1", "m2"], "--peer-auto-tls")
        self.assertEqual(self.members("m1")["m2"]["peerURLs"], [self.peer_url("m2")])
