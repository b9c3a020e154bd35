"""Patroni with PostgreSQL, on kvbus and on etcd: a switchover, and a failover in which the store loses its leader too."""
import json
import statistics
import subprocess
import time

from etcd_api.fixture import EtcdCase
from etcd_api.patroni import Databases
from harness.cluster import wait_for
from harness.ports import reserve_ports

ROUNDS = 3


class Patroni(Databases, EtcdCase):
    def measure(self, store, leader_of_store, start_in_store):
        self.start_databases()
        switchovers, failovers = [], []
        for _ in range(ROUNDS):
            leader, standby = self.roles()
            begun = time.monotonic()
            self.sh(f"patronictl -c a.yml switchover --leader {leader} --candidate {standby} --force")
            switchovers.append(self.seconds_until_it_writes(standby, begun))
            wait_for(lambda: self.roles() == (standby, leader), self.logs)
            node, begun = leader_of_store(), time.monotonic()
            self.kill_database(standby)
            self.kill(node)
            failovers.append(self.seconds_until_it_writes(leader, begun))
            start_in_store(node)
            self.start_patroni(standby)
            wait_for(lambda: self.roles() == (leader, standby), self.logs)
        self.assertEqual(self.sql(self.roles()[0], "select count(*) from marks").stdout, b"%d\n" % (2 * ROUNDS))
        print(f"{store}: switchover {statistics.median(switchovers):.1f} s, failover {statistics.median(failovers):.1f} s (ttl 20 s; medians of {ROUNDS})")

    def test_on_kvbus(self):
        self.serve(3)
        self.measure("kvbus", self.leader, self.start)

    def test_on_kvbus_with_authentication(self):
        self.serve(3, keys=True)
        self.sh("kvctl user add patroni:pw --no-key; kvctl role add patroni; kvctl user grant-role patroni patroni;"
                "kvctl role grant-permission patroni readwrite /service/ --prefix")
        self.credentials = {"username": "patroni", "password": "pw"}
        self.measure("kvbus with authentication", self.leader, self.start)

    def test_on_etcd(self):
        self.needs_etcd()
        self.ports = {name: reserve_ports(2) for name in ("n1", "n2", "n3")}
        self.env["ETCDCTL_ENDPOINTS"] = ",".join(f"127.0.0.1:{port}" for port in self.ports.values())
        peers = {name: f"http://127.0.0.1:{port + 1}" for name, port in self.ports.items()}
        def start(name):
            url = f"http://127.0.0.1:{self.ports[name]}"
            self.nodes[name] = subprocess.Popen(
                ["etcd", "--name", name, "--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls", peers[name],
                 "--initial-advertise-peer-urls", peers[name], "--initial-cluster", ",".join(map("=".join, peers.items()))],
                cwd=self.dir, env=self.env, stderr=subprocess.DEVNULL)
        def leader():
            statuses = [node["Status"] for node in json.loads(self.sh("etcdctl endpoint status -w json"))]
            return next(name for name, status in zip(self.ports, statuses) if status["leader"] == status["header"]["member_id"])
        for name in self.ports:
            start(name)
        self.eventually("etcdctl endpoint health")
        self.measure("etcd", leader, start)
