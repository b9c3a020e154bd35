"""Members of kvbus-etcd with peer TLS: n1, n2 and so on, and the witness w."""
import json

from conditions.forms import KvbusEtcdForm
from harness.certificates import issue_authority, issue_host
from harness.cluster import wait_for


class WitnessCase(KvbusEtcdForm):
    def flags_of(self, name):
        return [*super().flags_of(name), *["--witness"] * name.startswith("w")]

    def found_with_witness(self, count=2):
        issue_authority(self, "ca")
        issue_host(self, "peer")
        self.names = [f"n{number}" for number in range(1, count + 1)]
        self.bootstrap([*self.names, "w"], "--initial-witness=w")

    def leader_first(self):
        """Returns the members with data that run, once one of them leads."""
        running = [name for name in self.names if name in self.nodes and self.nodes[name].poll() is None]
        leaders = []

        def has_leader():
            leaders[:] = [name for name in running if self.metric(name, "etcd_server_is_leader")]
            return len(leaders) == 1
        wait_for(has_leader, self.logs)
        return [*leaders, *(name for name in running if name not in leaders)]

    def await_release(self):
        wait_for(lambda: all(self.metric(name, "kvbus_raft_has_leader") and not self.metric(name, "kvbus_witness_stands_in")
                             for name in (*self.names, "w")), self.logs)

    def put(self, name, key, value=b"v"):
        self.assertIsInstance(self.answer(self.client(name), "Put", key=key, value=value), dict)

    def count(self, name):
        return int(self.answer(self.client(name), "Range", key=b"\0", range_end=b"\0", count_only=True).get("count", 0))

    def findings(self, name):
        found = self.attempt(f"kvctl --endpoints {self.native_endpoint(name)} doctor -w json").stdout
        return [f"{each['kind']}: {each['finding']}: {each['wayOut']}" for each in json.loads(found or "[]")]

    def await_finding(self, name, text):
        wait_for(lambda: any(text in finding for finding in self.findings(name)), lambda: f"{text!r} in {self.findings(name)}")

    def assert_waits_for(self, holder, returned):
        """`returned` runs beside the witness, and lacks writes."""
        self.await_finding(returned, f"the cluster waits for member {holder}")
        for method, fields in (("Put", {"key": b"split"}), ("Range", {"key": b"a"})):
            self.assertRegex(self.client(returned).attempt(method, 2, **fields), "^(UNAVAILABLE|DEADLINE_EXCEEDED)")
