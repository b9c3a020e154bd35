"""A flipped bit in a member's memory is found, reaches no backup, and is gone after the member has rebuilt its state."""
import unittest

from backups.exports_test import DATABASE
from etcd_api.fixture import b64
from harness.cluster import IS_SANITIZED
from harness.conditions import HOST
from integrity.fixture import DamageCase

KEY, VALUE, OLD_VALUE, REMOVED_KEY = b"a-key-that-is-flipped", b"a-value-that-is-flipped", b"an-old-value-that-is-flipped", b"a-removed-key"


def flipped(text):
    return text[:-1] + bytes([text[-1] ^ 1])


@unittest.skipIf(IS_SANITIZED, "a sanitizer's address space is too large to search")
class Flips(DamageCase):
    disk_history = "off"  # Its recorder checks recent changes, and would find a flip before the code under test does.

    def flags_of(self, name):
        return [*super().flags_of(name), f"--disk-history={self.disk_history}"]

    def write(self, name):
        self.put(KEY, OLD_VALUE, node=name)
        self.put(KEY, VALUE, node=name)
        self.put(REMOVED_KEY, "", node=name)
        self.call("kv/deleterange", {"key": b64(REMOVED_KEY)}, node=name)

    def add_ballast(self, name):
        """The background check reads a small state at once, and would be the first to find most flips. Over this one, it takes a minute."""
        for batch in range(8):
            puts = [{"request_put": {"key": b64(f"z/{batch}/{number}"), "value": b64(bytes(16 << 10))}} for number in range(64)]
            self.call("kv/txn", {"success": puts}, node=name)

    def assert_intact(self, name):
        self.assertEqual(self.ctl(name, "get a --prefix").encode().split(), [KEY, VALUE])
        self.assertEqual(self.ctl(name, "get a --prefix --rev 2").encode().split(), [KEY, OLD_VALUE])

    def test_a_leader_a_follower_and_a_learner(self):
        self.bootstrap(["m1", "m2", "m3"])
        self.ctl("m1", f"member add m4 --learner --peer-urls {self.peer_url('m4')}")
        self.run_member("m4", *self.first_start("m4", self.ports), "--initial-cluster-state=existing")
        self.write("m1")
        leader, follower, _ = sorted(["m1", "m2", "m3"], key=lambda name: -self.metric(name, "etcd_server_is_leader"))
        for name, text in ((follower, KEY), ("m4", OLD_VALUE), (leader, VALUE)):
            self.assert_intact(name)
            self.flip(name, text)
        for name in (follower, "m4", leader):
            self.await_rebuild(name)
            self.assert_intact(name)
        self.assertIn("damaged data in its memory", self.attempt(f"kvctl --endpoints http://{HOST}:{self.ports[leader]} doctor").stdout.decode())

    def test_a_lone_member_recovers_from_its_disk_and_no_backup_has_the_damage(self):
        self.bootstrap(["m1"], "--force-new-cluster")
        self.write("m1")
        self.add_ballast("m1")
        cluster = self.call("kv/range", {"key": b64(KEY)}, node="m1")["header"]["cluster_id"]
        for count, (text, tool) in enumerate(((VALUE, "etcdctl"), (OLD_VALUE, "kvctl"), (REMOVED_KEY, "etcdctl")), 1):
            self.put("other", "", node="m1")  # The last snapshot no longer serves as a backup.
            self.flip("m1", text)
            self.attempt(f"{tool} --endpoints http://{HOST}:{self.ports['m1']} snapshot save backup{count}")
            self.await_rebuild("m1", count)
            self.assert_intact("m1")
            for path in self.dir.glob("backup*"):
                self.assertNotIn(flipped(text), path.read_bytes())
        self.assertEqual(self.call("kv/range", {"key": b64(KEY)}, node="m1")["header"]["cluster_id"], cluster)

        self.flip("m1", VALUE)  # The fourth time in a row, the member stays out of service.
        self.attempt(f"etcdctl --endpoints {HOST}:{self.ports['m1']} put {KEY.decode()} --ignore-value")
        self.eventually(f"etcdctl --endpoints {HOST}:{self.ports['m1']} alarm list | grep CORRUPT")
        self.assertEqual(self.refusal("kv/range", {"key": b64(KEY), "serializable": True}, node="m1")[0], 503)
        self.stop("m1")
        self.run_member("m1")
        self.assert_intact("m1")

    def test_no_export_has_the_damage(self):
        self.bootstrap(["m1"])
        self.write("m1")
        self.add_ballast("m1")
        for _ in range(10):  # The background check may find the flip first, and the attempt then proves nothing.
            self.flip("m1", VALUE)
            self.stop("m1")
            log = self.log("m1")[self.log_starts["m1"]:]
            self.assertNotIn(flipped(VALUE), (self.dir / DATABASE).read_bytes())
            self.run_member("m1")
            self.assert_intact("m1")
            if "CORRUPT" not in log:
                return self.assertRegex(log, "no backup of this member: .* does not match its hash")
        self.fail("no export has met the damage")

    def test_no_export_has_the_damage_when_the_recorder_finds_it_first(self):
        self.disk_history = "on"
        self.bootstrap(["m1"])
        self.write("m1")
        self.flip("m1", VALUE)
        self.stop("m1")
        self.assertNotIn(flipped(VALUE), (self.dir / DATABASE).read_bytes())
        self.run_member("m1")
        self.assert_intact("m1")

    def test_a_write_does_not_give_a_damaged_value_a_new_hash(self):
        self.bootstrap(["m1"])
        self.add_ballast("m1")
        revision = self.put(KEY, VALUE, node="m1")
        self.flip("m1", VALUE)
        self.attempt(f"etcdctl --endpoints {HOST}:{self.ports['m1']} put {KEY.decode()} --ignore-value && "
                     f"etcdctl --endpoints {HOST}:{self.ports['m1']} compact {revision + 1}")
        self.await_rebuild("m1")
        self.assertEqual(self.ctl("m1", "get a --prefix").encode().split(), [KEY, VALUE])

    def test_the_end_of_the_log_is_not_rewritten_from_damaged_memory(self):
        self.bootstrap(["m1"])
        self.put(KEY, VALUE, node="m1")
        self.flip("m1", VALUE)
        self.attempt(f"etcdctl --endpoints {HOST}:{self.ports['m1']} put other v")
        self.kill("m1")
        self.run_member("m1")
        self.assertEqual(self.ctl("m1", "get a --prefix").encode().split(), [KEY, VALUE])

    def test_of_two_members_the_intact_one_is_not_called_corrupt(self):
        self.bootstrap(["m1", "m2"])
        leader, follower = sorted(self.ports, key=lambda name: -self.metric(name, "etcd_server_is_leader"))
        self.add_ballast(leader)
        self.put(KEY, VALUE, node=leader)
        self.flip(leader, VALUE)
        compare = {"key": b64(KEY), "target": "VALUE", "value": b64(VALUE)}
        self.open("kv/txn", {"compare": [compare], "success": [{"request_put": {"key": b64("equal")}}]}, node=follower)
        self.await_rebuild(leader)
        self.assertEqual([self.ctl(name, "get equal --keys-only") for name in (leader, follower)], ["equal"] * 2)
        self.assertNotIn("CORRUPT", self.log(follower))
