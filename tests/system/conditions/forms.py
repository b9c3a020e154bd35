"""The two forms of a cluster behind one interface, so that a test can run on both. `kvd` selects the release of the next start."""
import json
import tomllib

from etcd_api.fixture import EtcdCase, urls_at
from etcd_member.fixture import MemberCase
from harness.certificates import issue_authority, issue_host
from harness.cluster import wait_for
from harness.conditions import HOST
from harness.ports import reserve_ports
from kvd.fixture import fetch

KVCTL_TIMEOUT = "60s"  # the longest that kvctl accepts
RETRIABLE = ("UNAVAILABLE", "DEADLINE_EXCEEDED")


def is_retriable(reply):
    return reply is None or isinstance(reply, str) and reply.startswith(RETRIABLE)


def answer(case, client, method, **fields):
    """Repeats the call until it has a definite outcome."""
    reply = None

    def is_answered():
        nonlocal reply
        reply = client.attempt(method, **fields)
        return not is_retriable(reply)
    wait_for(is_answered, lambda: f"{method} at port {client.port}: {reply}{case.logs()}")
    return reply


def readiness(case, name):
    return fetch(f"http://{HOST}:{case.ports[name]}/readyz")


def wait_until_ready(case, name):
    wait_for(lambda: readiness(case, name)[0] == 200, lambda: f"/readyz of {name}: {readiness(case, name)}{case.logs()}")


def kvctl_at(case, name):
    return f"kvctl --command-timeout {KVCTL_TIMEOUT} --dial-timeout {KVCTL_TIMEOUT} --endpoints '{case.native_endpoint(name)}'"


def status_of(case, name):
    return json.loads(case.sh(f"{kvctl_at(case, name)} endpoint status -w json"))[0]["Status"]


class KvdForm(EtcdCase):
    """A member is a kvd with a key file, and so with encrypted peer traffic. With `has_kvetcd`, it has a separate kvetcd."""
    clients_wait_for_ready = True

    def found_cluster(self, count):
        self.env["KVCTL_COMMAND_TIMEOUT"] = self.env["KVCTL_DIAL_TIMEOUT"] = KVCTL_TIMEOUT
        self.serve(count, keys=True)
        self.env["KVCTL_KEYS"] = str(self.dir / ".config/kvbus/kvctl.key")  # also for endpoints that the file does not list
        self.sh("kvctl auth disable")

    def join_cluster(self, name):
        self.sh(f"kvctl keys add {self.place(name)}; cp kvetcd.key {name}")
        self.ports[name] = reserve_ports(1)
        with (self.dir / name / "kvd.toml").open("a") as file:
            file.write(f'[etcd]\nlisten-client-urls = "{urls_at(self.ports[name])}"\n')
        self.start_members(name)

    def start_members(self, *names):
        self.start_serving(names)

    def stop_member(self, name):
        if self.has_kvetcd:
            self.stop(self.api(name))
        self.stop(name)

    def native_endpoint(self, name):
        return tomllib.loads((self.dir / name / "kvd.toml").read_text())["listen-client"]


class KvbusEtcdForm(MemberCase):
    """A member is a kvbus-etcd with peer TLS. It is a witness if its name starts with w."""
    clients_wait_for_ready = True
    peer_scheme = "https"

    def setUp(self):
        super().setUp()
        issue_authority(self, "ca")
        issue_host(self, "peer")

    def needs_etcd(self):
        """These tests use gRPC instead of etcdctl."""

    def flags_of(self, name):
        return [*super().flags_of(name), "--peer-cert-file=peer.crt", "--peer-key-file=peer.key", "--peer-trusted-ca-file=ca.crt", "--peer-client-cert-auth",
                *["--witness"] * name.startswith("w")]

    def found_cluster(self, count):
        self.bootstrap([f"n{number}" for number in range(1, count + 1)])

    def join_cluster(self, name):
        added = answer(self, self.client("n1"), "MemberAdd", peerURLs=[self.peer_url(name)])
        self.assertTrue(isinstance(added, dict) or "already exists" in added, added)
        self.run_member(name, *self.first_start(name, self.ports), "--initial-cluster-state=existing")

    def stop_member(self, name):
        self.stop(name)

    def native_endpoint(self, name):
        return f"ipc://{self.dir}/{name}.etcd/kvbus.run/root"
