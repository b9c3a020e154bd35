"""Members that kvbus-etcd runs from etcd's flags."""
import json
import os
import re
from pathlib import Path

from etcd_api.fixture import EtcdCase, urls_at
from harness.cluster import BUILD, KVD, wait_for
from harness.conditions import CONDITION, HOST, HOSTS
from kvd.fixture import fetch

KVBUS_ETCD = KVD.with_name("kvbus-etcd")
NAMES = ["m1", "m2", "m3"]
READY = "ready to serve client requests"
USES_REFERENCE = os.environ.get("KVBUS_TEST_ETCD_TOOLS") == "reference"  # etcd 3.5's programs instead of Debian's


class MemberCase(EtcdCase):
    """Member NAME has the directory NAME.etcd, and from ports[NAME] on its ports for clients, peers and metrics."""
    peer_scheme = "http"

    def setUp(self):
        super().setUp()
        self.needs_etcd()
        if USES_REFERENCE:
            self.env["PATH"] = f"{BUILD}/reference-etcd/usr/bin:{self.env['PATH']}"
        self.log_starts = {}
        self.env["ETCDCTL_COMMAND_TIMEOUT"] = self.env["ETCDCTL_DIAL_TIMEOUT"] = "30s"

    def port_of(self, name):
        if name not in self.ports:
            self.ports[name] = self.reserve_member_ports(name, 3)
        return self.ports[name]

    def peer_url(self, name):
        return f"{self.peer_scheme}://{HOSTS[-1]}:{self.port_of(name) + 1}"

    def flags_of(self, name):
        port = self.port_of(name)
        peer_urls = urls_at(port + 1, self.peer_scheme) if len(HOSTS) > 1 else self.peer_url(name)
        timing = [f"--heartbeat-interval={CONDITION.heartbeat_ms}", f"--election-timeout={CONDITION.election_ms}"] if CONDITION.heartbeat_ms else []
        return [f"--name={name}", f"--listen-client-urls={urls_at(port)}", f"--listen-peer-urls={peer_urls}",
                f"--listen-metrics-urls=http://{HOST}:{port + 2}", *timing]

    def first_start(self, name, names):
        return [f"--initial-advertise-peer-urls={self.peer_url(name)}",
                "--initial-cluster=" + ",".join(f"{each}={self.peer_url(each)}" for each in names)]

    def run_member(self, name, *flags, wait=True, prefix=()):
        self.log_starts[name] = self.log_length(name)
        return self.spawn(name, [*prefix, self.kvd.with_name(KVBUS_ETCD.name), *self.flags_of(name), *flags], READY * wait, is_member=True)

    def bootstrap(self, names, *flags, absent=()):
        for name in names:
            self.run_member(name, *self.first_start(name, [*names, *absent]), *flags, wait=False)
        for name in names:
            self.await_ready(name)

    def bootstrap_three(self, *flags):
        """m1 leads. The attributes m1, m2 and m3 are the members' clients."""
        self.bootstrap(NAMES, *flags)
        self.m1, self.m2, self.m3 = map(self.client, NAMES)
        endpoints = ",".join(f"{HOST}:{self.ports[name]}" for name in NAMES)
        self.eventually(f"etcdctl --endpoints {endpoints} move-leader {self.members('m1')['m1']['ID']:x}")

    def start_members(self, *names, flags=()):
        for name in names:
            self.run_member(name, *flags, wait=False)
        for name in names:
            self.await_ready(name)

    def await_ready(self, name):
        """Since the member's last start."""
        self.wait_for_log(name, READY, self.log_starts.get(name, 0))

    def ctl(self, name, command):
        return self.sh(f"etcdctl --endpoints {HOST}:{self.ports[name]} {command}").strip()

    def ctl_fails(self, name, command, text):
        self.says(f"etcdctl --endpoints {HOST}:{self.ports[name]} {command}", 1, text)

    def keys(self, name):
        return self.ctl(name, "get '' --prefix --keys-only").split()

    def members(self, name):
        return {member.get("name", ""): member for member in json.loads(self.ctl(name, "member list -w json"))["members"]}

    def page(self, name, path):
        return fetch(f"http://{HOST}:{self.ports[name] + 2}{path}")

    def metric(self, name, sample):
        """The sum of the samples that match this pattern."""
        return sum(map(float, re.findall(rf"(?m)^{sample} (\S+)$", self.page(name, "/metrics")[1])))

    def await_metric(self, name, sample, holds):
        wait_for(lambda: holds(self.metric(name, sample)), lambda: f"{sample}, now {self.metric(name, sample)}{self.logs()}")

    def children_of(self, name):
        """The pids, by name."""
        pid = self.nodes[name].pid
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        return {Path(f"/proc/{child}/comm").read_text().strip(): int(child) for child in children}
