"""The two sides of the comparison: three nodes each on loopback, and the load generator that fits them."""
import json
import os
import socket
import subprocess
import time
from abc import ABC, abstractmethod
from contextlib import ExitStack
from pathlib import Path
from typing import Any

NODES = 3
PORTS = 2 * NODES  # of one cluster: first those for clients, then those for peers
KEYS = 100_000
VALUE_BYTES = 256
WARM_UP_SECONDS = 0.5
PATIENCE_SECONDS = 120  # of a program, beyond its measured time

Run = dict[str, Any]  # one line of `kvbench --json`

# The settings of this shell may name a real cluster, or tune one side.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("KVD_", "KVCTL_", "ETCD_"))}


class Failure(Exception):
    """Ends the comparison with one message."""


def output_of(program: Path, *arguments: str, seconds: float = 0) -> str:
    done = subprocess.run([program, *arguments], env=ENVIRONMENT, capture_output=True, text=True,
                          timeout=seconds + PATIENCE_SECONDS)
    if done.returncode != 0:
        raise Failure(f"{program.name} {' '.join(arguments)}: exit status {done.returncode}\n{done.stderr.strip()}")
    return done.stdout


def require_free(ports: range) -> None:
    for port in ports:
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                raise Failure(f"port {port} is in use; choose another --base-port") from None


class Cluster(ABC):
    name: str

    def __init__(self, programs: Path, base_port: int) -> None:
        self.programs = programs
        self.clients = [f"127.0.0.1:{base_port + node}" for node in range(NODES)]
        self.peers = [f"127.0.0.1:{base_port + NODES + node}" for node in range(NODES)]
        self.nodes: dict[Path, subprocess.Popen[bytes]] = {}  # by their logs

    @abstractmethod
    def version(self) -> str: ...

    @abstractmethod
    def server_command(self, node: int) -> list[str]:
        """Without the node's name and directory, for which both sides have the same flags."""

    @abstractmethod
    def generate(self, workload: str, *flags: str, seconds: float = 0) -> str:
        """Runs the load generator, and returns its output."""

    def members(self, scheme: str) -> str:
        return ",".join(f"n{node}={scheme}://{peer}" for node, peer in enumerate(self.peers))

    def start_nodes(self, directory: Path, cleanup: ExitStack) -> None:
        """The nodes end with `cleanup`, or when this process dies."""
        for node in range(NODES):
            data = directory / f"{self.name}-n{node}"
            command = ["setpriv", "--pdeathsig=KILL", *self.server_command(node), f"--name=n{node}", f"--data-dir={data}"]
            with data.with_suffix(".log").open("w") as log:
                process = subprocess.Popen(command, env=ENVIRONMENT, stdout=log, stderr=log, start_new_session=True)
            cleanup.enter_context(process)
            cleanup.callback(process.kill)
            self.nodes[Path(log.name)] = process

    def start(self, directory: Path, cleanup: ExitStack) -> None:
        """Starts the nodes and writes all keys."""
        self.start_nodes(directory, cleanup)
        try:
            self.generate("load", "--clients=256", f"--keys={KEYS}", f"--value-size={VALUE_BYTES}")
        finally:
            self.require_running()

    def require_running(self) -> None:
        for log, process in self.nodes.items():
            if process.poll() is not None:
                last_lines = "\n".join(log.read_text(errors="replace").splitlines()[-3:])
                raise Failure(f"{log.stem} has ended with status {process.returncode}; its log ends:\n{last_lines}")

    def measure(self, workload: str, seconds: float, *flags: str, value_bytes: int = VALUE_BYTES) -> Run:
        try:
            line = self.generate(workload, f"--seconds={seconds}", f"--warmup={WARM_UP_SECONDS}", f"--keys={KEYS}",
                                 f"--value-size={value_bytes}", *flags, seconds=seconds)
        finally:
            self.require_running()
        return json.loads(line)

    def cpu_ticks(self) -> int:
        stats = (Path(f"/proc/{process.pid}/stat").read_text() for process in self.nodes.values())
        return sum(int(ticks) for stat in stats for ticks in stat.rpartition(")")[2].split()[11:13])

    def settle(self) -> None:
        """Waits, 5 s at most, until the nodes are idle: their background work must not slow the other side."""
        for _ in range(25):
            before = self.cpu_ticks()
            time.sleep(0.2)
            if self.cpu_ticks() - before <= 2:
                return


class Kvbus(Cluster):
    name = "kvbus"

    def version(self) -> str:
        return output_of(self.programs / "kvd", "--version").split()[1]

    def endpoints_flag(self) -> str:
        return "--endpoints=" + ",".join(f"tcp://{client}" for client in self.clients)

    def server_command(self, node: int) -> list[str]:
        return [str(self.programs / "kvd"), f"--listen-client=tcp://{self.clients[node]}",
                f"--listen-peer=tcp://{self.peers[node]}", f"--initial-cluster={self.members('tcp')}", "--log-level=warn"]

    def generate(self, workload: str, *flags: str, seconds: float = 0) -> str:
        return output_of(self.programs / "kvbench", workload, self.endpoints_flag(), "--json", *flags, seconds=seconds)

    def measure(self, workload: str, seconds: float, *flags: str, value_bytes: int = VALUE_BYTES) -> Run:
        snapshots, term = self.snapshots_and_term()
        run = super().measure(workload, seconds, *flags, value_bytes=value_bytes)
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


class Etcd(Cluster):
    name = "etcd"

    def version(self) -> str:
        return output_of(self.programs / "usr/bin/etcd", "--version").split()[2]

    def server_command(self, node: int) -> list[str]:
        client, peer = f"http://{self.clients[node]}", f"http://{self.peers[node]}"
        # The quota lets etcd keep its whole history, so that it spends no time on compaction.
        return [str(self.programs / "usr/bin/etcd"), f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                f"--initial-cluster={self.members('http')}", f"--quota-backend-bytes={8 << 30}", "--logger=zap",
                "--log-level=error"]

    def generate(self, workload: str, *flags: str, seconds: float = 0) -> str:
        pids = ",".join(str(process.pid) for process in self.nodes.values())
        return output_of(self.programs / "etcdload", f"--workload={workload}", f"--endpoints={','.join(self.clients)}",
                         f"--pids={pids}", *flags, seconds=seconds)
