"""Members are reached at the URLs at which etcd would be."""
import socket
import struct
import threading
import unittest

from etcd_member.fixture import NAMES, MemberCase
from harness.certificates import issue_authority, issue_host
from harness.cluster import wait_for
from security.namespaces import can_make_namespaces

PEER_TLS = ["--peer-cert-file=peer.crt", "--peer-key-file=peer.key", "--peer-trusted-ca-file=ca.crt", "--peer-client-cert-auth"]


class Addresses(MemberCase):
    def await_urls(self, name, urls):
        wait_for(lambda: self.members("m1")[name]["peerURLs"] == urls, lambda: f"{urls} in {self.members('m1')}{self.logs()}")

    def test_founders_and_joiners_have_several_urls_of_which_the_first_is_dead(self):
        urls = {name: [f"http://127.0.0.1:{self.port_of(name) + 1}", f"http://127.0.0.2:{self.port_of(name) + 1}"] for name in NAMES}

        def start(name, names, *flags):
            self.run_member(name, f"--listen-peer-urls={urls[name][1]}", "--initial-advertise-peer-urls=" + ",".join(urls[name]), *flags,
                            "--initial-cluster=" + "".join(f"{each}={url}," for each in names for url in urls[each]), wait=False)
        for name in NAMES[:2]:
            start(name, NAMES[:2])
        self.await_ready("m1")
        for name in NAMES[:2]:
            self.await_urls(name, urls[name])
        self.ctl_fails("m1", f"member add m3 --peer-urls {urls['m2'][1]}", "Peer URLs already exists")
        self.ctl("m1", "member add m3 --peer-urls " + ",".join(urls["m3"]))
        start("m3", NAMES, "--initial-cluster-state=existing")
        self.await_ready("m3")
        self.await_urls("m3", urls["m3"])
        self.assertNotIn("127.0.0.2", self.sh("kvctl --endpoints ipc://$PWD/m1.etcd/kvbus.run/root member list"))

    def test_all_members_move_while_the_cluster_is_down(self):
        self.bootstrap(NAMES)
        for name in NAMES:
            self.await_urls(name, [self.peer_url(name)])
        moved = {name: f"127.0.0.2:{self.port_of(name) + 1}" for name in NAMES}
        for setting in (",".join(f"{name}=tcp://{address}" for name, address in moved.items()), ""):
            for name in NAMES:
                self.stop(name)
            for name, address in moved.items():
                self.run_member(name, f"--listen-peer-urls=http://{address}", f"--initial-advertise-peer-urls=http://{address}", wait=False,
                                prefix=["env", f"KVD_NEW_ADDRESSES={setting}"] if setting else [])
            for name in NAMES:
                self.await_ready(name)
            for name, address in moved.items():
                self.await_urls(name, [f"http://{address}"])
                self.put("key", "", node=name)

    def test_a_name_stands_for_its_address(self):
        def by_name(name):
            return f"--initial-advertise-peer-urls=http://localhost:{self.port_of(name) + 1}"
        self.run_member("m1", *self.first_start("m1", ["m1"]), by_name("m1"))
        self.ctl("m1", f"member add m2 --peer-urls http://localhost:{self.port_of('m2') + 1}")
        self.run_member("m2", *self.first_start("m2", NAMES[:2]), "--initial-cluster-state=existing")
        self.assertEqual(self.put("key", "", node="m2"), 2)

    def test_unix_sockets_and_port_0(self):
        def start(name):
            self.run_member(name, f"--listen-client-urls=unix://{name}:1,http://127.0.0.1:0", f"--listen-peer-urls=unix://{name}:2",
                            "--initial-cluster=m1=unix://m1:2,m2=unix://m2:2", wait=False)
        start("m1")
        for _ in range(2):  # A killed member leaves its sockets behind.
            start("m2")
            self.await_ready("m2")
            self.assertEqual(self.sh("etcdctl --endpoints unix://m2:1 put key value"), "OK\n")
            self.kill("m2")

    def test_the_peer_port_serves_changes_of_members_but_no_keys(self):
        self.bootstrap(["m1"])
        self.assertIn("m1", self.sh(f"etcdctl --endpoints {self.peer_url('m1')} member list"))
        self.says(f"etcdctl --endpoints {self.peer_url('m1')} get key", 1, "unknown method")

    def test_peers_move_to_https_whether_the_update_or_the_restart_comes_first(self):
        issue_authority(self, "ca")
        issue_host(self, "peer")
        self.bootstrap_three()
        for scheme in ("http", "https"):
            self.peer_scheme = scheme
            for name in NAMES[1:]:
                self.await_urls(name, [self.peer_url(name).replace("https", "http")])
                self.ctl("m1", f"member update {self.members('m1')[name]['ID']:x} --peer-urls {self.peer_url(name)}")
            for name, other in zip(NAMES, [*NAMES[1:], NAMES[0]]):
                self.stop(name)
                self.put("key", "", node=other)
                self.run_member(name, *PEER_TLS)
        for name in NAMES:
            self.await_urls(name, [self.peer_url(name)])


@unittest.skipUnless(can_make_namespaces(), "other files for the name service need root")
class ReverseNames(MemberCase):
    """Members connect from 127.0.0.1, which their certificate does not name."""

    def peer_url(self, name):
        return f"https://127.0.0.2:{self.port_of(name) + 1}"

    def setUp(self):
        super().setUp()
        issue_authority(self, "ca")
        issue_host(self, "peer", hosts="DNS:service.test,DNS:*.peers.test,IP:127.0.0.2")
        self.dns = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        self.dns.bind(("127.53.%d.%d" % divmod(self.port_of("m1"), 256), 53))

    def form_cluster(self, hosts):
        files = {"hosts": hosts, "nsswitch.conf": "hosts: files dns", "resolv.conf": f"nameserver {self.dns.getsockname()[0]}"}
        for name, text in files.items():
            (self.dir / name).write_text(text + "\n")
        script = "".join(f"mount --bind {name} /etc/{name} && " for name in files) + 'exec "$@"'
        for name in NAMES[:2]:
            self.run_member(name, *self.first_start(name, NAMES[:2]), *PEER_TLS, wait=False, prefix=["unshare", "--mount", "sh", "-c", script, "-"])
        self.await_ready("m1")

    def test_a_later_line_of_the_hosts_file_while_dns_is_silent(self):
        self.form_cluster("127.0.0.1 localhost\n127.0.0.1 a.clients.test a.peers.test")

    def test_a_later_ptr_record(self):
        def answer():
            names = [b"\1a\7clients\4test\0", b"\1a\5peers\4test\0"]
            records = b"".join(struct.pack(">HHHIH", 0xc00c, 12, 1, 60, len(name)) + name for name in names)
            while (request := self.dns.recvfrom(512))[0]:
                query, sender = request
                self.dns.sendto(query[:2] + struct.pack(">5H", 0x8180, 1, len(names), 0, 0) + query[12:] + records, sender)
        threading.Thread(target=answer, daemon=True).start()
        self.form_cluster("")
