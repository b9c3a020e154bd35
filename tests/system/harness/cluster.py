"""The cluster fixture of all tests and benchmarks in Python: processes on loopback, in a directory of their own."""
import json
import os
import re
import select
import signal
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable, Iterable, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import IO, Any

from harness.conditions import CONDITION, HOST, HOSTS
from harness.network import Links
from harness.ports import reserve_ports
from harness.processes import Member, has_ended, signal_unit
from harness.surroundings import Surroundings

BUILD = Path(os.environ.get("KVBUS_TEST_BUILD", Path(__file__).resolve().parents[3] / "build"))
KVCTL = Path(os.environ.get("KVBUS_TEST_KVCTL", BUILD / "bin/kvctl"))
KVD = Path(os.environ.get("KVBUS_TEST_KVD", BUILD / "bin/kvd"))
SLOW_DISK = BUILD / "tests/system/libpreload_slow_disk.so"
PATIENCE = int(os.environ.get("KVBUS_TEST_PATIENCE", 40 + 8 * CONDITION.election_ms // 1000))  # seconds
BOUNDS_SPEED = "KVBUS_TEST_SPEED" in os.environ  # see tests/speed.h
IS_SANITIZED = "KVBUS_TEST_SANITIZED" in os.environ  # A sanitizer's own memory counts as the member's.
SERVES_ETCD = "serves etcd's clients"
REMOVED_STATUSES = (0, 3)  # of kvbus-etcd and of kvd
SANITIZER_OPTIONS = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}


def wait_for(condition: Callable[[], object], what: Callable[[], str]) -> None:
    """`what` is called for the message."""
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, f"waited in vain for {what()}"
        time.sleep(0.005)


def read_line(stream: IO[bytes]) -> bytes:
    assert select.select([stream], [], [], PATIENCE)[0], "waited in vain for a line"
    return stream.readline()


def wildcard_variables(config: Path) -> list[str]:
    """kvd takes one URL for each port, so it serves several addresses by the wildcard."""
    ports = re.findall(rf'(?m)^listen-(client|peer) = "tcp://{re.escape(HOST)}:(\d+)"', config.read_text())
    return [f"KVD_{verb}_{kind.upper()}=tcp://{host}:{port}" for kind, port in ports for verb, host in (("LISTEN", "0.0.0.0"), ("ADVERTISE", HOST))]


class Cluster:
    """A context manager. Node NAME has NAME/kvd.toml, NAME.data and NAME.log; a separate kvetcd is the process NAME.etcd.

    The test fails if a member exits by itself, unless the test has removed it from its cluster or calls its wait().
    The directory is also the home directory. The environment is as bare as cron's, since this shell's may name a real cluster."""
    kvd = KVD
    partitions = False  # whether the test uses `links`, which needs root

    def __enter__(self) -> "Cluster":
        self.nodes: dict[str, subprocess.Popen[bytes]] = {}
        self._unexpected_exits: dict[int, str] = {}  # by pid
        with ExitStack() as stack:
            self.dir = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kvbus-")))
            self.surroundings = Surroundings(self.dir, self.nodes, SLOW_DISK, self.partitions)
            stack.callback(self.surroundings.close)
            self._resources = stack.pop_all()
        self.env = {"PATH": f"{KVCTL.parent}:/usr/bin:/bin:/usr/sbin", "HOME": str(self.dir)} | SANITIZER_OPTIONS
        return self

    def __exit__(self, *_: object) -> None:
        with self._resources:
            self.stop_all()
        assert not self._unexpected_exits, "\n".join(self._unexpected_exits.values())

    def _unexpected_exit(self, name: str) -> str:
        """Returns an empty string if the process still runs, is no member, or was expected to exit with its status."""
        process = self.nodes.get(name)
        if not isinstance(process, Member) or (status := process.poll()) is None or status in process.expected_statuses:
            return ""
        log = self.log(name)[-1500:] if (self.dir / f"{name}.log").exists() else ""
        if status in REMOVED_STATUSES and "was removed from its cluster" in log:
            return ""
        return f"{name} exited unexpectedly with status {status}; its log ends:\n{log}"

    def _record_exit(self, name: str) -> None:
        if failure := self._unexpected_exit(name):
            self._unexpected_exits[self.nodes[name].pid] = failure

    @property
    def links(self) -> Links:
        """For example links.cut(["n1"]), and later links.heal()."""
        assert self.surroundings.links, "set `partitions = True` in the test's class"
        return self.surroundings.links

    def attempt(self, script: str, stdin: bytes = b"", **options: Any) -> subprocess.CompletedProcess[bytes]:
        return subprocess.run(["bash", "-eo", "pipefail", "-c", script], input=stdin, capture_output=True,
                              env=self.env, cwd=self.dir, timeout=2 * PATIENCE, **options)

    def sh(self, script: str, stdin: bytes = b"") -> str:
        done = self.attempt(script, stdin)
        assert done.returncode == 0, f"{script}: exit status {done.returncode}\n{done.stderr.decode()}{self.logs()}"
        return done.stdout.decode()

    def says(self, script: str, status: int, text: str, stdin: bytes = b"") -> None:
        done = self.attempt(script, stdin)
        assert text in done.stderr.decode() and done.returncode == status, (script, done.returncode, done.stderr.decode())

    def doctor_findings(self, kvctl: str = "kvctl") -> list[dict[str, str]]:
        """Its findings, which are none if it gets no answer."""
        return list(json.loads(self.attempt(f"{kvctl} doctor -w json").stdout or "[]"))

    def eventually(self, script: str) -> None:
        wait_for(lambda: self.attempt(script).returncode == 0, lambda: f"{self.attempt(script)}{self.logs()}")

    def revision(self) -> int:
        return int(json.loads(self.sh("kvctl get none -w json"))["header"]["revision"])

    def log(self, name: str) -> str:
        return (self.dir / f"{name}.log").read_text(errors="replace")

    def logs(self) -> str:
        return "".join(f"\n{log.name}:\n{self.log(log.stem)[-1500:]}" for log in sorted(self.dir.glob("*.log")))

    def log_length(self, name: str) -> int:
        return len(self.log(name)) if (self.dir / f"{name}.log").exists() else 0

    def wait_for_log(self, name: str, text: str, after: int = 0) -> None:
        wait_for(lambda: text in self.log(name)[after:], lambda: f"{name} to print {text!r}{self.logs()}")

    def spawn(self, name: str, command: Sequence[str | Path], ready: str = "", is_member: bool = False) -> subprocess.Popen[bytes]:
        """Returns once the process has printed `ready`. The process dies with this one."""
        self._record_exit(name)
        kind = Member if is_member else subprocess.Popen
        with (self.dir / f"{name}.log").open("ab") as output:
            known = len(self.log(name))
            self.nodes[name] = kind([*self.surroundings.prefix(name), "setpriv", "--pdeathsig=KILL", *command],
                                    stdout=output, stderr=output, cwd=self.dir, env=self.env)
        self.wait_for_log(name, ready, known)
        return self.nodes[name]

    def background(self, name: str, command: str) -> subprocess.Popen[bytes]:
        return self.spawn(name, ["bash", "-c", "exec " + command])

    def reserve_member_ports(self, name: str, count: int) -> int:
        """Returns the first port. From now on, the condition and partitions apply to this member."""
        first = reserve_ports(count)
        self.surroundings.add(name, range(first, first + count))
        return first

    def place(self, name: str) -> str:
        """NAME=HOST:PORT, with three more free ports."""
        return f"{name}={HOST}:{self.reserve_member_ports(name, 4)}"

    def configure_without_keys(self, names: Sequence[str], port: int | None = None) -> list[str]:
        """Takes the ports for clients from `port` on, and then those for peers. Returns the endpoints."""
        first = port or reserve_ports(2 * len(names))
        urls = [f"tcp://{HOST}:{first + number}" for number in range(2 * len(names))]
        clients, peers = urls[:len(names)], urls[len(names):]
        members = ",".join(map("=".join, zip(names, peers)))
        for name, client, peer in zip(names, clients, peers):
            self.surroundings.add(name, [int(url.rpartition(":")[2]) for url in (client, peer)])
            (self.dir / name).mkdir()
            (self.dir / name / "kvd.toml").write_text(
                f'name = "{name}"\nlisten-client = "{client}"\nlisten-peer = "{peer}"\ninitial-cluster = "{members}"\n')
        self.env.setdefault("KVCTL_ENDPOINTS", ",".join(clients))
        return clients

    def found(self, count: int = 3, *flags: str) -> None:
        """Starts a cluster with authentication, as the manual does."""
        names = [f"n{number}" for number in range(1, count + 1)]
        self.sh("kvctl keys create " + " ".join(self.place(name) for name in names))
        self.start_all(names, *flags)

    def start(self, name: str, *flags: str, kvd: Path | None = None, prefix: Sequence[str] = (), wait: bool = True) -> None:
        if len(HOSTS) > 1:
            prefix = ["env", *wildcard_variables(self.dir / name / "kvd.toml"), *prefix]
        known = self.log_length(name)
        self.spawn(name, [*prefix, kvd or self.kvd, "--config", f"{name}/kvd.toml", "--data-dir", f"{name}.data", *flags], is_member=True)
        if wait:
            self._await_start(name, known)

    def _await_start(self, name: str, after: int) -> None:
        serves_etcd = "serve-etcd = true" in (self.dir / name / "kvd.toml").read_text()
        for text in (f" {name} serves", SERVES_ETCD) if serves_etcd else (" serves",):
            self.wait_for_log(name, text, after)

    def start_all(self, names: Iterable[str], *flags: str, **options: Any) -> None:
        known = {name: self.log_length(name) for name in names}
        for name in known:
            self.start(name, *flags, wait=False, **options)
        for name, after in known.items():
            self._await_start(name, after)

    def start_kvetcd(self, name: str, *flags: str, prefix: Sequence[str] = ()) -> None:
        config = self.dir / name / "kvd.toml"
        if CONDITION.heartbeat_ms and "election-timeout" not in config.read_text():  # kvetcd does not read kvd's variables
            config.write_text(f'election-timeout = "{CONDITION.election_ms}ms"\n{config.read_text()}')
        self.spawn(f"{name}.etcd", [*prefix, self.kvd.with_name("kvetcd"), "--config", f"{name}/kvd.toml", *flags], " serves", is_member=True)

    def stop(self, name: str) -> None:
        """A member must exit with status 0."""
        process = self.nodes[name]
        if CONDITION.stops_whole_unit and self.surroundings.member_of(name) and signal_unit(process, signal.SIGTERM):
            status = process.wait(PATIENCE)
            assert status == 0, f"{name} exited with status {status} after SIGTERM to all of its processes{self.logs()}"
        process.terminate()
        subprocess.Popen.wait(process, PATIENCE)  # Member.wait() would accept any status.
        failure = self._unexpected_exit(name)
        del self.nodes[name]
        assert not failure, failure

    def kill(self, name: str) -> None:
        self.nodes[name].kill()
        subprocess.Popen.wait(self.nodes[name])
        self._record_exit(name)

    def kill_unit(self, name: str) -> None:
        """Also kills the descendants of the process, and returns when all have ended."""
        self._record_exit(name)
        pids = signal_unit(self.nodes[name], signal.SIGKILL)
        self.nodes[name].wait()
        wait_for(lambda: all(map(has_ended, pids)), lambda: f"the end of {name}")

    def stop_all(self) -> None:
        for name in self.nodes:
            self.kill(name)

    def restart(self, name: str, key_file: str = "", **options: Any) -> None:
        self.stop(name)
        if key_file:
            self.sh(f"cp {key_file} {name}/kvd.key")
        self.start(name, **options)


class ClusterCase(Cluster, unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(self)
