"""The sides of the comparison: three nodes each on loopback, and the load generator that fits them."""
import json
import os
import ssl
import subprocess
import time
from abc import ABC, abstractmethod
from base64 import b64encode
from collections.abc import Collection
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from urllib.request import urlopen

from harness.cluster import BUILD, Cluster, wait_for

NAMES = ["n1", "n2", "n3"]
NODES = len(NAMES)
PORTS = 2 * NODES  # of one cluster: first those for clients, then those for peers
REFERENCE_ETCD = BUILD / "reference-etcd/usr/bin"
FLEETLOAD = BUILD / "bin/fleetload"
KEYS = 100_000
VALUE_BYTES = 256
IN_FLIGHT = (1, 256, 1000)
WARM_UP_SECONDS = 0.5
TXN_OPERATIONS_MAX = 128  # etcd's default
CALL_TIMEOUT_SECONDS = 10
PATIENCE_SECONDS = 120  # of a program, beyond its measured time

Run = dict[str, Any]  # one line of `kvbench --json`

# The settings of this shell may name a real cluster, or tune one side.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("KVD_", "KVCTL_", "ETCD_"))}


class Failure(Exception):
    """Ends the comparison with one message."""


def seconds_of(workload: str, clients: int, longest: float) -> float:
    """A run with many puts in flight must span snapshots."""
    return longest if workload == "put" and clients > 1 else longest / 2


def output_of(program: Path, *arguments: str, seconds: float = 0) -> str:
    done = subprocess.run([program, *arguments], env=ENVIRONMENT, capture_output=True, text=True,
                          timeout=seconds + PATIENCE_SECONDS)
    if done.returncode != 0:
        raise Failure(f"{program.name} {' '.join(arguments)}: exit status {done.returncode}\n{done.stderr.strip()}")
    return done.stdout


def rows_with(words: list[str], rows: Collection[str]) -> list[str]:
    chosen = [row for row in rows if any(word in row for word in words or [""])]
    if not chosen:
        raise Failure("no row has such a word; the rows are: " + "; ".join(rows))
    return chosen


def start_kvd(cluster: Cluster, programs: Path, port: int | None = None) -> None:
    cluster.kvd = programs / "kvd"
    cluster.configure_without_keys(NAMES, port)
    cluster.start_all(NAMES)


def start_encrypted_kvd(cluster: Cluster, programs: Path) -> list[str]:
    """Without RBAC. Returns the HOST:PORT of each node for clients."""
    cluster.kvd, cluster.env["PATH"] = programs / "kvd", f"{programs}:{cluster.env['PATH']}"
    places = [cluster.place(name) for name in NAMES]
    cluster.sh("kvctl keys create " + " ".join(places))
    cluster.start_all(NAMES)
    cluster.sh("kvctl user add kvetcd; kvctl user grant-role kvetcd gateway; for n in n?; do cp kvetcd.key $n; done; kvctl auth disable")
    return [place.partition("=")[2] for place in places]


class Side(ABC):
    name: str
    heartbeat_seconds = 0.05
    is_encrypted = False  # towards clients and between the nodes

    def __init__(self, programs: Path, base_port: int) -> None:
        self.programs = programs
        self.clients: list[str] = []
        self.base_port = base_port
        self.cluster = Cluster()

    @abstractmethod
    def version(self) -> str: ...

    @abstractmethod
    def start_nodes(self) -> None: ...

    @abstractmethod
    def leads(self, node: int) -> bool: ...

    @abstractmethod
    def load(self, keys: int) -> None:
        """Writes the keys that the load generators use."""

    @abstractmethod
    def closed_loop(self, workload: str, seconds: float, in_flight: int) -> Run:
        """Makes calls on one connection to the leader."""

    def start_empty(self, cleanup: ExitStack) -> None:
        cleanup.enter_context(self.cluster)
        self.clients = [f"127.0.0.1:{self.base_port + node}" for node in range(NODES)]
        self.start_nodes()

    def leader(self) -> int:
        wait_for(lambda: any(map(self.leads, range(NODES))), lambda: f"a leader{self.cluster.logs()}")
        return next(filter(self.leads, range(NODES)))

    def pids(self) -> str:
        return ",".join(str(process.pid) for process in self.cluster.nodes.values())

    def start(self, cleanup: ExitStack) -> None:
        """Starts the nodes and writes all keys."""
        self.start_empty(cleanup)
        try:
            self.load(KEYS)
        finally:
            self.require_running()

    def require_running(self) -> None:
        for name, process in self.cluster.nodes.items():
            if process.poll() is not None:
                last_lines = "\n".join(self.cluster.log(name).splitlines()[-3:])
                raise Failure(f"{name} has ended with status {process.returncode}; its log ends:\n{last_lines}")

    def measure(self, workload: str, seconds: float, in_flight: int) -> Run:
        try:
            return self.closed_loop(workload, seconds, in_flight)
        finally:
            self.require_running()

    def cpu_ticks(self) -> int:
        stats = (Path(f"/proc/{process.pid}/stat").read_text() for process in self.cluster.nodes.values())
        return sum(int(ticks) for stat in stats for ticks in stat.rpartition(")")[2].split()[11:13])

    def settle(self) -> None:
        """Waits, 5 s at most, until the nodes are idle: their background work must not slow the other side."""
        for _ in range(25):
            before = self.cpu_ticks()
            time.sleep(0.2)
            if self.cpu_ticks() - before <= 2:
                return


class Kvbus(Side):
    name = "kvbus"

    def version(self) -> str:
        return output_of(self.programs / "kvd", "--version").split()[1]

    def endpoints_flag(self) -> str:
        return "--endpoints=" + ",".join(f"tcp://{client}" for client in self.clients)

    def start_nodes(self) -> None:
        if self.is_encrypted:
            self.clients = start_encrypted_kvd(self.cluster, self.programs)
        else:
            start_kvd(self.cluster, self.programs, self.base_port)

    def leads(self, node: int) -> bool:
        status = json.loads(self.cluster.sh(f"kvctl --endpoints tcp://{self.clients[node]} endpoint status -w json"))[0]["Status"]
        return status.get("leader") == status["header"]["member_id"]

    def generate(self, workload: str, *flags: str, seconds: float = 0) -> str:
        return output_of(self.programs / "kvbench", workload, self.endpoints_flag(), "--json", *flags, seconds=seconds)

    def load(self, keys: int) -> None:
        self.generate("load", "--clients=256", f"--keys={keys}", f"--value-size={VALUE_BYTES}")

    def closed_loop(self, workload: str, seconds: float, in_flight: int) -> Run:
        return self.bench(workload, seconds, f"--clients={in_flight}", f"--value-size={VALUE_BYTES}")

    def bench(self, workload: str, seconds: float, *flags: str) -> Run:
        snapshots, term = self.snapshots_and_term()
        run = json.loads(self.generate(workload, f"--seconds={seconds}", f"--warmup={WARM_UP_SECONDS}", f"--keys={KEYS}", *flags, seconds=seconds))
        snapshots_after, term_after = self.snapshots_and_term()
        return run | {"snapshot": snapshots_after != snapshots, "elections": term_after - term}

    def snapshots_and_term(self) -> tuple[list[int], int]:
        """The index of each node's snapshot, and the highest term."""
        nodes = json.loads(output_of(self.programs / "kvctl", self.endpoints_flag(), "endpoint", "status", "-w", "json"))
        return ([node["Status"].get("snapshotIndex", 0) for node in nodes],
                max(node["Status"]["header"]["raft_term"] for node in nodes))

    def has_watch_and_failover(self) -> bool:
        """The kvbench of 0.4.0 has neither."""
        return "--watchers" in output_of(self.programs / "kvbench", "--help")

    def failovers(self, fault: str, trials: int, base_port: int) -> list[Run]:
        """On nodes that kvbench starts."""
        lines = output_of(self.programs / "kvbench", "failover", "--json", f"--fault={fault}", f"--runs={trials}",
                          "--seconds=0.5", "--warmup=0.2", f"--kvd={self.programs / 'kvd'}", f"--base-port={base_port}")
        return [json.loads(line) for line in lines.splitlines()]


class Etcd(Side):
    name = "etcd"
    heartbeat_seconds = 0.1
    has_tls = False  # towards clients only

    def scheme(self) -> str:
        return "https" if self.has_tls or self.is_encrypted else "http"

    def create_certificate(self) -> None:
        self.cluster.sh("test -e tls.crt || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test "
                        "-addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt")

    def tls_flags(self) -> list[str]:
        if self.scheme() == "http":
            return []
        self.create_certificate()
        return ["--cert-file=tls.crt", "--key-file=tls.key"]

    def fetch(self, node: int, path: str, body: bytes | None = None) -> bytes:
        context = ssl.create_default_context(cafile=self.cluster.dir / "tls.crt") if self.scheme() == "https" else None
        with urlopen(self.urls()[node] + path, body, CALL_TIMEOUT_SECONDS, context=context) as reply:
            return reply.read()

    def call(self, node: int, method: str, **fields: object) -> Run:
        return json.loads(self.fetch(node, f"/v3/{method}", json.dumps(fields, default=lambda data: b64encode(data).decode()).encode()))

    def leads(self, node: int) -> bool:
        try:
            return b"\netcd_server_is_leader 1" in self.fetch(node, "/metrics")
        except OSError:
            return False

    def version(self) -> str:
        return output_of(self.programs / "etcd", "--version").split()[2]

    def urls(self) -> list[str]:
        return [f"{self.scheme()}://{client}" for client in self.clients]

    def start_nodes(self) -> None:
        peers = [f"{'https' if self.is_encrypted else 'http'}://127.0.0.1:{self.base_port + NODES + node}" for node in range(NODES)]
        for name, client, peer in zip(NAMES, self.urls(), peers):
            # The quota lets etcd keep its whole history, so that it spends no time on compaction.
            self.cluster.spawn(name, [
                self.programs / "etcd", f"--name={name}", f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--quota-backend-bytes={8 << 30}",
                "--initial-cluster=" + ",".join(map("=".join, zip(NAMES, peers))), "--log-level=error",
                f"--peer-auto-tls={self.is_encrypted}", *self.tls_flags()])

    def load(self, keys: int) -> None:
        leader = self.leader()
        puts = [{"request_put": {"key": b"k%015d" % number, "value": os.urandom(VALUE_BYTES)}} for number in range(keys)]
        for first in range(0, keys, TXN_OPERATIONS_MAX):
            self.call(leader, "kv/txn", success=puts[first:first + TXN_OPERATIONS_MAX])

    def closed_loop(self, workload: str, seconds: float, in_flight: int) -> Run:
        run = json.loads(output_of(FLEETLOAD, "grpc", workload, f"--ports={self.base_port + self.leader()}", f"--calls={in_flight}",
                                   f"--tls={self.has_tls}", f"--pids={self.pids()}", f"--seconds={seconds}", seconds=seconds))
        if run["errors"]:
            raise Failure(f"{run['errors']} calls to {self.name} failed")
        return {"peer": "etcd", "workload": workload, "c": in_flight} | run


class Kvetcd(Etcd):
    """Gateways with nodes of their own, whose CPU counts too."""
    name = "kvetcd"
    heartbeat_seconds = Side.heartbeat_seconds

    def start_nodes(self) -> None:
        if self.is_encrypted:
            start_encrypted_kvd(self.cluster, self.programs)
        else:
            start_kvd(self.cluster, self.programs)
        for name, url in zip(NAMES, self.urls()):
            self.cluster.start_kvetcd(name, f"--listen-client-urls={url}", *self.tls_flags())
