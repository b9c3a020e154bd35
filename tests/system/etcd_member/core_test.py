"""kvbus-etcd in the shard `core`, which has neither root, etcdctl nor gRPC's packages. The clients are JSON and kvctl."""
import re

from etcd_api.fixture import b64, prefix, text_of
from etcd_member.fixture import NAMES, MemberCase
from harness.cluster import PATIENCE, wait_for
from harness.conditions import HOST


class Core(MemberCase):
    def needs_etcd(self):
        """These tests run without etcdctl."""

    def kvctl(self, name, command):
        return self.sh(f"kvctl --endpoints http://{HOST}:{self.ports[name]} --command-timeout {PATIENCE}s {command}")

    def leader(self):
        status = self.call("maintenance/status", {}, node="m1")
        members = self.call("cluster/member/list", {}, node="m1")["members"]
        return next((member["name"] for member in members if member["ID"] == status.get("leader")), None)

    def create(self, key, node):
        """The transaction is safe to repeat after an election."""
        request = {"compare": [{"key": b64(key), "target": "VERSION", "version": 0}], "success": [{"request_put": {"key": b64(key)}}]}
        wait_for(lambda: self.open("kv/txn", request, node=node).status == 200, self.logs)

    def assert_keys(self, *keys):
        for name in NAMES:
            wait_for(lambda: self.open("kv/range", prefix("k/"), node=name).status == 200, self.logs)
            stored = self.call("kv/range", prefix("k/") | {"serializable": True}, node=name)["kvs"]
            self.assertEqual({text_of(kv["key"]): kv["version"] for kv in stored}, dict.fromkeys(keys, "1"), name)

    def test_three_members_outlast_a_kill_a_stop_and_the_loss_of_their_disks(self):
        self.bootstrap(NAMES)
        self.create("k/first", "m2")

        wait_for(self.leader, self.logs)
        victim = self.leader() or "m1"
        survivor = next(name for name in NAMES if name != victim)
        self.kill(victim)
        self.create("k/after-kill", survivor)
        self.run_member(victim)
        self.assert_keys("k/first", "k/after-kill")

        self.kvctl(victim, "snapshot save backup")
        self.create("k/after-backup", victim)
        for name in NAMES:
            self.stop(name)
        self.bootstrap(NAMES)
        self.assert_keys("k/first", "k/after-kill", "k/after-backup")

        self.stop_all()
        for name in NAMES:
            self.sh(f"rm -r {name}.etcd; kvctl snapshot restore backup --data-dir {name}.etcd")
        self.bootstrap(NAMES)
        self.create("k/after-restore", "m3")
        self.assert_keys("k/first", "k/after-kill", "k/after-restore")

    def test_no_text_names_the_separate_gateway(self):
        """The user `kvetcd` and its file kvetcd.key keep their released names."""
        self.bootstrap(["m1"])
        texts = {"metrics": self.page("m1", "/metrics")[1], "readiness": self.page("m1", "/readyz?verbose")[1],
                 "kvbus-etcd --help": self.sh("kvbus-etcd --help 2>&1"), "kvd --help": self.sh("kvd --help; kvd dev --help")}
        self.stop("m1")
        for name, text in (texts | {"log": self.log("m1")}).items():
            with self.subTest(name):
                self.assertTrue(text)
                self.assertEqual(re.findall(r".*kvetcd(?!\.key).*", text), [])
