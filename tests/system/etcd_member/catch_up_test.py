"""A member that returns does not build a state that the leader's snapshot is about to replace."""
import json

from backups.fixture import revision_in
from etcd_api.fixture import urls_at
from etcd_member.fixture import MemberCase
from harness.certificates import issue_authority, issue_host
from harness.conditions import HOST

DATABASE = "m3.etcd/member/snap/db"
KEYS = 150
SKIPS = "skips its state"
TAKEN = "has taken a snapshot"


class Return(MemberCase):
    peer_scheme = "https"

    def setUp(self):
        super().setUp()
        issue_authority(self, "ca")
        issue_host(self, "peer")
        self.env |= {"ETCD_PEER_CERT_FILE": "peer.crt", "ETCD_PEER_KEY_FILE": "peer.key", "ETCD_PEER_TRUSTED_CA_FILE": "ca.crt"}

    def overwrite(self):
        for number in range(KEYS):
            self.put(f"key{number}", "v" * 10**6, node="m1")

    def count_keys(self):
        return json.loads(self.ctl("m3", "get key --prefix --limit=1 --keys-only --consistency=s -w json"))["count"]

    def test_only_a_member_that_gets_a_snapshot_goes_without_its_state(self):
        self.bootstrap_three()
        self.overwrite()
        self.stop("m3")
        self.run_member("m3")
        self.assertNotIn(SKIPS, self.log("m3"))
        self.stop("m3")
        exported = revision_in(self, DATABASE)
        known = self.log_length("m1")
        while self.log("m1")[known:].count(TAKEN) < 2:
            self.overwrite()
            self.ctl("m1", f"compact {self.put('last', '', node='m1')}")

        # The leader answers, but cannot reach the member.
        unreachable = f"--listen-peer-urls={urls_at(self.reserve_member_ports('elsewhere', 1), 'https')}"
        self.run_member("m3", unreachable, "--election-timeout=30000", wait=False)
        for line in (SKIPS, "serves etcd's clients"):
            self.wait_for_log("m3", line, self.log_starts["m3"])
        self.assertEqual([self.page("m3", path)[0] for path in ("/livez", "/metrics", "/readyz")], [200, 200, 503])
        for command in ("get key0 --consistency=s", "put key0 new"):
            refused = self.attempt(f"ETCDCTL_COMMAND_TIMEOUT=2s etcdctl --endpoints {HOST}:{self.ports['m3']} {command}")
            self.assertNotEqual(refused.returncode, 0, refused)
        self.stop("m3")
        self.assertEqual(revision_in(self, DATABASE), exported)

        self.run_member("m3", unreachable, "--heartbeat-interval=25", "--election-timeout=250", wait=False)
        for line in (SKIPS, "loads its own state", f"has {KEYS} keys"):
            self.wait_for_log("m3", line, self.log_starts["m3"])
        self.stop("m3")
        self.assertEqual(revision_in(self, DATABASE), exported)

        self.run_member("m3")
        self.assertRegex(self.log("m3")[self.log_starts["m3"]:], f"(?s){SKIPS}.*has installed a snapshot of {KEYS + 1} keys")
        self.assertEqual(self.count_keys(), KEYS)
        self.assertIn(b"is a placeholder", self.attempt(f"etcdctl snapshot status {DATABASE}").stderr)
