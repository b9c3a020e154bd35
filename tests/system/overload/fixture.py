"""Three members of kvbus-etcd whose links can be cut, and load for them. KVBUS_TEST_SERVER=etcd runs etcd 3.5 instead."""
import json
import os
import subprocess
from collections import Counter

from etcd_member.fixture import NAMES, READY, MemberCase
from harness.cluster import BUILD, PATIENCE, wait_for
from harness.conditions import HOST

IS_ETCD = os.environ.get("KVBUS_TEST_SERVER") == "etcd"
REQUIRES_LEADER = [("hasleader", "true")]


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

    def between(self, first, end):
        return [second for second in self.seconds if first <= second["second"] < end]

    def outcomes(self, first=0, end=10**6):
        return sum((Counter(second["outcomes"]) for second in self.between(first, end)), Counter())

    def failures(self):
        return {outcome: count for outcome, count in self.outcomes().items() if outcome != "ok"}


class ThreeMembers(MemberCase):
    partitions = True

    def run_member(self, name, *flags, wait=True, prefix=()):
        if not IS_ETCD:
            return super().run_member(name, *flags, wait=wait, prefix=prefix)
        self.log_starts[name] = 0
        own = [f"--advertise-client-urls=http://{HOST}:{self.port_of(name)}", "--quota-backend-bytes=8000000000"]
        return self.spawn(name, [*prefix, BUILD / "reference-etcd/usr/bin/etcd", *self.flags_of(name), *own, *flags], READY * wait)

    def start_cluster(self, *flags, names=NAMES, prefix=lambda name: (), flags_of=lambda name: ()):
        """Sets `leading`, `follower` and `other`."""
        for name in names:
            self.run_member(name, *self.first_start(name, names), *flags, *flags_of(name), wait=False, prefix=prefix(name))
        for name in names:
            self.await_ready(name)
        wait_for(lambda: sum(map(self.leads, names)) == 1, lambda: f"a leader{self.logs()}")
        self.leading, self.follower, self.other = sorted(names, key=self.leads, reverse=True)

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
