"""member/snap/db is current when the cluster is broken, and no stop writes it in vain."""
import json
import os
import signal
import unittest
from base64 import b64decode

from backups.fixture import findings, restore, revision_in, run_etcd, save_and_go_on
from etcd_member.fixture import NAMES, MemberCase
from harness.cluster import PATIENCE, SLOW_DISK, wait_for
from security.namespaces import can_make_namespaces

DATABASE = "m1.etcd/member/snap/db"
EXPORTED = "until there is one"


def assert_placeholder(case):
    status = case.attempt(f"cp {DATABASE} copy.db; etcdctl snapshot status copy.db")
    case.assertNotEqual(status.returncode, 0)
    case.assertIn(b"is a placeholder without data", status.stderr)
    case.assertNotIn(b"panic", status.stderr)


def with_slow_exports(case):
    return ["env", f"LD_PRELOAD={SLOW_DISK}", "KVBUS_TEST_SYNC_DELAY=delay", f"KVBUS_TEST_SYNC_DIR={case.dir}/{DATABASE}.export"]


class WithoutALeader(MemberCase):
    def lose_quorum(self):
        self.await_metric("m1", "kvbus_cluster_level", lambda level: level >= 16)
        known = self.log_length("m1")
        for name in NAMES[1:]:
            self.kill(name)
        return known

    def test_a_copy_from_the_running_survivor_restores(self):
        self.bootstrap_three()
        self.put("first", "", node="m1")
        assert_placeholder(self)
        self.wait_for_log("m1", EXPORTED, self.lose_quorum())
        self.sh(f"cp {DATABASE} copy.db")
        self.assertEqual(revision_in(self, "copy.db"), 2)
        restore(self, "m4", ["m4"], "--skip-hash-check", "copy.db")
        run_etcd(self, "m4")
        self.assertEqual(self.keys("m4"), ["first"])

        # The export is gone before the next write, and the next outage has another one.
        self.run_member("m2")
        revision = self.put("second", "", node="m1")
        assert_placeholder(self)
        wait_for(lambda: os.listdir((self.dir / DATABASE).parent) == ["db"], self.logs)
        self.wait_for_log("m1", EXPORTED, self.lose_quorum())
        self.stop("m1")
        self.assertNotIn("exporting revision", self.log("m1"))
        self.assertEqual(revision_in(self, DATABASE), revision)

    def test_a_survivor_that_has_crashed_exports_all_that_it_had_applied(self):
        self.bootstrap_three()
        revision = self.put("last", "", node="m1")
        self.wait_for_log("m1", EXPORTED, self.lose_quorum())
        self.kill("m1")
        self.assertEqual(revision_in(self, DATABASE), revision)
        self.run_member("m1", wait=False)
        self.wait_for_log("m1", EXPORTED, self.log_starts["m1"])
        self.assertEqual(revision_in(self, DATABASE), revision)

    def test_a_stalled_export_delays_no_election(self):
        self.bootstrap_three()
        self.stop("m1")
        self.run_member("m1", prefix=with_slow_exports(self))
        (self.dir / "delay").write_text("600000")
        self.lose_quorum()
        wait_for(lambda: list((self.dir / DATABASE).parent.glob("db.export*")), self.logs)
        self.run_member("m2")
        self.put("key", "", node="m1")
        (self.dir / "delay").unlink()
        wait_for(lambda: os.listdir((self.dir / DATABASE).parent) == ["db"], self.logs)
        assert_placeholder(self)


class Stops(MemberCase):
    def test_a_placeholder_survives_an_offline_defragmentation(self):
        save_and_go_on(self, "--export-db-timeout=0")
        assert_placeholder(self)
        self.sh("etcdctl defrag --data-dir m1.etcd")
        self.run_member("m1")
        self.assertEqual(self.keys("m1"), ["later", "saved"])
        assert_placeholder(self)

    @unittest.skipUnless(os.geteuid() == 0 and can_make_namespaces(), "a small disk needs root")
    def test_a_lack_of_space_is_announced(self):
        save_and_go_on(self, "--export-db-timeout=0")
        small_disk = f'cp {DATABASE} placeholder && mount -t tmpfs -o size=6m tmpfs {os.path.dirname(DATABASE)} && cp placeholder {DATABASE} && exec "$@"'
        self.run_member("m1", prefix=["unshare", "--mount", "sh", "-c", small_disk, "sh"])
        for number in range(4):
            self.client("m1").Put(key=b"k%d" % number, value=bytes(1 << 20))
        self.wait_for_log("m1", "a stop will leave no backup")
        self.assertIn("MiB of free disk space", findings(self, "m1")["no-export"])

    def test_an_export_that_cannot_finish_is_announced_and_not_begun(self):
        (self.dir / "delay").write_text("500")
        self.run_member("m1", "--export-db-timeout=1s", prefix=with_slow_exports(self))
        self.assertNotIn("no-export", findings(self, "m1"))
        client = self.client("m1")
        for number in range(30):
            client.Put(key=b"k%d" % number, value=bytes(1 << 20))
        self.wait_for_log("m1", "a stop will leave no backup")
        self.assertIn("longer than --export-db-timeout", findings(self, "m1")["no-export"])
        self.stop("m1")
        self.assertNotIn("exporting revision", self.log("m1"))
        self.run_member("m1", "--export-db-timeout=1s", prefix=with_slow_exports(self))
        self.wait_for_log("m1", "a stop will leave no backup", self.log_starts["m1"])

    def test_a_signal_during_the_load_keeps_the_last_export(self):
        save_and_go_on(self)
        self.sh(f"cp {DATABASE} before.db")
        (self.dir / "delay").write_text("600000")
        member = self.run_member("m1", wait=False, prefix=[*with_slow_exports(self), f"KVBUS_TEST_SYNC_DIR={self.dir}/m1.etcd/member/kvbus/"])
        wait_for(lambda: "member/kvbus/" in self.sh(f"ls -l /proc/{member.pid}/fd || true"), self.logs)
        member.send_signal(signal.SIGTERM)
        self.assertEqual(member.wait(PATIENCE), 0)
        self.sh(f"cmp {DATABASE} before.db")


class Snapshots(MemberCase):
    def test_one_has_a_single_moment_under_writes_and_takes_no_disk(self):
        self.run_member("m1", prefix=["env", "TMPDIR=/no/such/directory"])
        client = self.client("m1")
        for number in range(60):
            revision = client.Put(key=b"k%02d" % number, value=bytes([number]) * 500_000)["header"]["revision"]
        lines = iter(self.open("maintenance/snapshot", {}, node="m1"))
        pieces = [next(lines)]
        client.Compact(revision=int(client.DeleteRange(key=b"k", range_end=b"l")["header"]["revision"]))
        for number in range(60):
            client.Put(key=b"new", value=b"\xff" * 500_000)
        client.Defragment()
        (self.dir / "s.db").write_bytes(b"".join(b64decode(json.loads(line)["result"]["blob"]) for line in [*pieces, *lines]))
        self.assertEqual(self.metric("m1", "kvbus_snapshot_index"), 0)
        restore(self, "m2", ["m2"])
        run_etcd(self, "m2")
        restored = self.client("m2").Range(key=b"\0", range_end=b"\0")
        self.assertEqual(restored["header"]["revision"], revision)
        self.assertTrue([b64decode(kv["value"]) for kv in restored["kvs"]] == [bytes([number]) * 500_000 for number in range(60)])
