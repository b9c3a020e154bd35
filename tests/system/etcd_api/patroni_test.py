"""Patroni with PostgreSQL, on kvbus and on etcd: a switchover, and a failover in which the store loses its leader too."""
import json
import os
import shutil
import signal
import statistics
import subprocess
import time
from pathlib import Path

from etcd_api.fixture import EtcdCase
from harness.cluster import wait_for
from harness.ports import reserve_ports

POSTGRES = Path("/usr/lib/postgresql/15/bin")
ROUNDS = 3
AS_USER = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.geteuid() == 0 else []  # PostgreSQL refuses root


class Patroni(EtcdCase):
    credentials = {}

    def start_patroni(self, name):
        port = self.databases.setdefault(name, reserve_ports(2))
        (self.dir / f"{name}.yml").write_text(json.dumps({
            "scope": "test", "name": name, "etcd3": {"hosts": [f"127.0.0.1:{port}" for port in self.ports.values()], **self.credentials},
            "restapi": {"listen": f"127.0.0.1:{port + 1}", "connect_address": f"127.0.0.1:{port + 1}"},
            "bootstrap": {"dcs": {"ttl": 20, "loop_wait": 2, "retry_timeout": 5, "synchronous_mode": True, "postgresql": {"use_pg_rewind": True}},
                          "initdb": ["data-checksums", "no-sync", {"auth": "trust"}]},
            "postgresql": {"listen": f"127.0.0.1:{port}", "connect_address": f"127.0.0.1:{port}", "bin_dir": str(POSTGRES),
                           "data_dir": f"{self.dir}/databases/{name}", "pgpass": f"{self.dir}/databases/{name}.pass",
                           "parameters": {"unix_socket_directories": ""},
                           "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}}}}))
        with (self.dir / f"{name}.log").open("a") as log:
            self.nodes[name] = subprocess.Popen([*AS_USER, "patroni", f"{name}.yml"], cwd=self.dir, env=self.env, stdout=log, stderr=log)

    def kill_database(self, name):
        self.kill(name)
        for pid_file in self.dir.glob(f"databases/{name}/postmaster.pid"):
            pid = int(pid_file.read_text().split()[0])
            for victim in [pid, *map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())]:
                os.kill(victim, signal.SIGKILL)
            pid_file.unlink()

    def sql(self, name, statement):
        return self.attempt(f"{POSTGRES}/psql -h 127.0.0.1 -p {self.databases[name]} -U postgres -Atc '{statement}'")

    def seconds_until_it_writes(self, name, since):
        wait_for(lambda: self.sql(name, "set synchronous_commit = local; insert into marks values (1)").returncode == 0, self.logs)
        return time.monotonic() - since

    def roles(self):
        """The leader, and the standby that has all its writes."""
        def listed():
            done = self.attempt("patronictl -c a.yml list -f json")
            return {member["Role"]: member["Member"] for member in json.loads(done.stdout or "[]") if member["State"] == "running"}
        wait_for(lambda: {"Leader", "Sync Standby"} <= listed().keys(), self.logs)
        return listed()["Leader"], listed()["Sync Standby"]

    def measure(self, store, leader_of_store, start_in_store):
        self.databases = {}
        (self.dir / "databases").mkdir()
        if AS_USER:
            self.dir.chmod(0o755)
            shutil.chown(self.dir / "databases", "nobody")
        for name in "ab":
            self.start_patroni(name)
            self.addCleanup(self.kill_database, name)
        self.assertEqual(self.sql(self.roles()[0], "create table marks (mark int)").returncode, 0)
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
