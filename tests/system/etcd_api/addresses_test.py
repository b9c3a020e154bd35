"""Nodes, kvetcd and long-running commands follow moved names and replaced members."""
import socket

from etcd_api.fixture import EtcdCase, preload
from harness.cluster import PATIENCE, wait_for
from harness.ports import reserve_ports


class MovingNames(EtcdCase):
    """All nodes have the same ports, as in a StatefulSet, and node NAME is the host NAME.test."""

    def setUp(self):
        super().setUp()
        self.port = reserve_ports(3)
        self.env |= {"LD_PRELOAD": preload("names"), "KVBUS_TEST_HOSTS": str(self.dir), "KVCTL_COMMAND_TIMEOUT": "30s"}

    def create(self, *names):
        self.sh("kvctl keys create " + " ".join(f"{name}={name}.test:{self.port}" for name in names))

    def point(self, name, host):
        self.sh(f"echo 127.0.0.{host} >next; mv next {name}.test")

    def start_at(self, name, host):
        self.start(name, f"--listen-client=tcp://127.0.0.{host}:{self.port}", f"--listen-peer=tcp://127.0.0.{host}:{self.port + 1}", wait=False)

    def test_members_swap_addresses_before_their_names_do(self):
        self.create("n1", "n2", "n3")
        for host in (1, 2, 3):
            self.point(f"n{host}", host)
            self.start_at(f"n{host}", host)
        self.eventually("kvctl endpoint health")
        self.kill("n2")
        self.kill("n3")
        self.start_at("n2", 3)
        self.start_at("n3", 2)
        self.assertNotEqual(self.attempt("kvctl put k v --command-timeout 2s").returncode, 0)
        self.point("n2", 3)
        self.point("n3", 2)
        self.eventually("kvctl put k v; kvctl endpoint health")

    def check_clients_follow(self, at_old_address):
        self.create("n1")
        self.sh("rm -r n1/kvd.key .config; sed -i /require-keys/d n1/kvd.toml")
        self.env["KVCTL_ENDPOINTS"] = f"tcp://n1.test:{self.port}"
        self.ports = {"n1": self.port + 2}
        self.point("n1", 1)
        self.start_at("n1", 1)
        self.start_kvetcd("n1", f"--listen-client-urls=http://127.0.0.1:{self.port + 2}", f"--kvbus-endpoints=tcp://n1.test:{self.port}")
        self.background("watch", f"kvctl watch k --rev {self.put('k', 'before')}")
        self.wait_for_log("watch", "before")
        self.kill("n1")
        at_old_address()
        self.point("n1", 2)
        self.start_at("n1", 2)
        self.eventually("kvctl put k after")
        self.wait_for_log("watch", "after")
        wait_for(lambda: isinstance(self.client().attempt("Put", key=b"k"), dict), self.logs)

    def test_clients_follow_a_name(self):
        self.check_clients_follow(lambda: None)

    def test_clients_leave_an_old_address_that_accepts_and_stays_silent(self):
        self.check_clients_follow(lambda: self.enterContext(socket.create_server(("127.0.0.1", self.port))))


class ReplacedMembers(EtcdCase):
    has_kvetcd = True  # It is one of the clients that outlive n1.

    def test_long_running_commands_outlive_their_only_endpoint(self):
        root = self.serve_with_users()
        root.Put(key=b"k")
        root.Put(key=b"e/1")
        lease = self.sh("kvctl lease grant 10").split()[1]
        commands = {"watch": "watch k --rev 1", "lock": "lock k --ttl 10", "renew": f"lease keep-alive {lease}", "listen": "elect -l e"}
        for name, command in commands.items():
            self.background(name, "kvctl " + command)
            wait_for(lambda: self.log(name), self.logs)
        place = self.place("n2")
        self.sh(f"kvctl keys add {place}")
        self.start("n2")
        self.sh("kvctl member replace n1 n2")
        self.nodes["n1"].wait(PATIENCE)
        renewals = self.log("renew").count("keepalived")
        root.Put(key=b"k", value=b"after")
        root.Put(key=b"e/1", value=b"after")
        self.wait_for_log("watch", "after")
        self.wait_for_log("listen", "after")
        wait_for(lambda: self.log("renew").count("keepalived") > renewals + 3, self.logs)
        self.assertIsNone(self.nodes["lock"].poll(), self.logs())
        root.Snapshot()

        self.env["KVCTL_KEYS"] = "n2/kvd.key"
        self.sh(f"kvctl --endpoints {place.partition('=')[2]} snapshot save backup.kvb")
        self.stop("n2")
        self.sh("rm -r n2.data; kvctl snapshot restore backup.kvb --data-dir n2.data; sed -i /^join/d n2/kvd.toml")
        self.start("n2")
        for name in (*commands, "n1.etcd"):
            self.assertNotEqual(self.nodes[name].wait(PATIENCE), 0, "after a restore")
