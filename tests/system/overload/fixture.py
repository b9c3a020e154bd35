"""Members of kvbus-etcd whose links can be cut, and load for them. KVBUS_TEST_SERVER=etcd runs etcd 3.5 instead.

KVBUS_TEST_MEMBERS is the number of members with data, by default three. An even number gets a witness.
"""
import json
import os
import signal
import subprocess
from collections import Counter
from contextlib import contextmanager

from etcd_member.fixture import READY, MemberCase
from harness.cluster import BUILD, PATIENCE, wait_for
from harness.conditions import HOST
from witness.fixture import is_released

IS_ETCD = os.environ.get("KVBUS_TEST_SERVER") == "etcd"
MEMBERS = int(os.environ.get("KVBUS_TEST_MEMBERS", 3))
REQUIRES_LEADER = [("hasleader", "true")]


def names_of(count=MEMBERS, letter="m"):
    """Returns the names of a cluster with so many members with data. That of its witness begins with w."""
    return [f"{letter}{number}" for number in range(1, count + 1)] + [f"w{letter}"] * (count % 2 == 0)


def is_witness(name):
    return name.startswith("w")


NAMES = names_of()


class Load:
    """A process of overload_load, whose header describes the phases."""

    def __init__(self, endpoint, *phases, connections=1, value_bytes=100, timeout_ms=7000):
        command = [BUILD / "bin/overload_load", endpoint, connections, value_bytes, timeout_ms, *phases]
        self.duration = sum(float(phase.rpartition(":")[2]) for phase in phases if not phase.startswith("control")) + timeout_ms / 1000
        self.process = subprocess.Popen(["setpriv", "--pdeathsig=KILL", *map(str, command)], stdout=subprocess.PIPE)

    def wait(self):
        output = self.process.communicate(timeout=self.duration + PATIENCE)[0]
        assert self.process.returncode == 0, f"the load exited with status {self.process.returncode}"
        self.seconds = [json.loads(line) for line in output.splitlines()]
        return self

    @contextmanager
    def interrupted(self):
        """Ends the load after the block, in which its server may die. The calls in flight stay open until then."""
        self.process.send_signal(signal.SIGSTOP)
        with self.process:
            try:
                yield
            finally:
                self.process.kill()
        assert self.process.returncode == -signal.SIGKILL, f"the load had exited with status {self.process.returncode}"

    @contextmanager
    def running(self):
        """Ends the load after the block."""
        with self.process:
            try:
                yield
            finally:
                self.process.kill()

    def between(self, first, end):
        return [second for second in self.seconds if first <= second["second"] < end]

    def outcomes(self, first=0, end=10**6):
        return sum((Counter(second["outcomes"]) for second in self.between(first, end)), Counter())

    def failures(self):
        return {outcome: count for outcome, count in self.outcomes().items() if outcome != "ok"}


class OverloadCase(MemberCase):
    partitions = True
    is_etcd = IS_ETCD

    def flags_of(self, name):
        return [*super().flags_of(name), *["--witness"] * is_witness(name)]

    def run_member(self, name, *flags, wait=True, prefix=()):
        if not self.is_etcd:
            return super().run_member(name, *flags, wait=wait, prefix=prefix)
        self.log_starts[name] = self.log_length(name)
        own = [f"--advertise-client-urls=http://{HOST}:{self.port_of(name)}", "--quota-backend-bytes=8000000000"]
        return self.spawn(name, [*prefix, BUILD / "reference-etcd/usr/bin/etcd", *self.flags_of(name), *own, *flags], READY * wait)

    def start_cluster(self, *flags, names=NAMES, prefix=lambda name: (), flags_of=lambda name: ()):
        """From now on, launch(NAME) starts a member with the same settings, and does not wait."""
        self.names = names
        founding = [f"--initial-witness={name}" for name in names if is_witness(name)]
        self.launch = lambda name: self.run_member(name, *self.first_start(name, names), *founding, *flags, *flags_of(name), wait=False, prefix=prefix(name))
        for name in names:
            self.launch(name)
        for name in names:
            self.await_ready(name)
        self.await_roles()

    def await_roles(self):
        """Waits until any one member may fail. Sets `leading`, `follower`, and `others`, which are all but that follower."""
        def is_settled():
            self.leading, self.follower, *_ = sorted(self.names, key=lambda name: (not self.leads(name), is_witness(name)))
            return self.leads(self.leading) and (self.is_etcd or all(is_released(self, name) for name in self.names))
        wait_for(is_settled, lambda: f"a leader{self.logs()}")
        self.others = [self.leading, *(name for name in self.names if name not in (self.leading, self.follower))]

    def leads(self, name):
        return self.metric(name, "etcd_server_is_leader") == 1

    def await_leaderless(self, name):
        self.await_metric(name, "etcd_server_has_leader", lambda value: value == 0)

    def endpoint(self, name, is_native=False):
        return f"ipc://{self.dir}/{name}.etcd/kvbus.run/root" if is_native else f"{HOST}:{self.ports[name]}"

    def strict_client(self, name):
        """Its calls require a leader, like the watches of kube-apiserver and etcdctl."""
        client = self.client(name)
        client.metadata = REQUIRES_LEADER
        return client
