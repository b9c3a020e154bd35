"""Backups and restores by etcd's tools, and scripts that handle the directory `member`."""
import json
import os
import re
import socket
import subprocess
import unittest

from backups.fixture import assert_one_cluster, refuses, restore, save_and_go_on
from etcd_member.fixture import KVBUS_ETCD, NAMES, READY, MemberCase
from harness.cluster import PATIENCE, SLOW_DISK
from security.namespaces import can_make_namespaces

LOCK_TIMEOUT_SECONDS = 5  # how long a start otherwise waits for the data directory


class Restores(MemberCase):
    def test_members_need_no_flags_for_the_first_start_even_after_a_failed_one(self):
        save_and_go_on(self)
        self.sh("rm -r m1.etcd/member")
        for name in NAMES:
            restore(self, name, NAMES, f"--wal-dir {name}.wal --data-dir {name}.new")
        self.says(" ".join([str(KVBUS_ETCD), *self.flags_of("m1"), "--data-dir=m1.new --wal-dir=m1.wal --audit=changes --audit-file=no/such/file"]), 3, "no/such/file")
        for name in NAMES:
            self.run_member(name, f"--data-dir={name}.new", f"--wal-dir={name}.wal", "--initial-cluster-state=existing", wait=False)
        assert_one_cluster(self)

        # The running cluster would overwrite a second restore.
        self.eventually(f"etcdctl --endpoints {','.join(f'127.0.0.1:{self.ports[name]}' for name in NAMES)} move-leader {self.members('m1')['m1']['ID']:x}")
        self.put("key", "", node="m3")
        self.stop("m3")
        restore(self, "m3", NAMES)
        refuses(self, "m3", "was restored while its cluster runs")

    def test_a_restore_without_members_takes_those_of_the_flags_or_is_refused(self):
        save_and_go_on(self)
        for name in NAMES:
            self.sh(f"rm -rf {name}.etcd; etcdctl snapshot restore s.db --data-dir {name}.etcd")
        refuses(self, "m1", "would begin a separate cluster")
        refuses(self, "m1", "a restored backup begins a new cluster", *self.first_start("m1", NAMES), "--initial-cluster-state=existing")
        self.bootstrap(NAMES)
        assert_one_cluster(self)

    def test_each_way_through_kvctl_gives_the_same_cluster(self):
        save_and_go_on(self, names=NAMES)
        self.sh("rm -r m2.etcd m3.etcd; kvctl snapshot restore s.db --data-dir m1.etcd/kvbus --bump-revision 1000 --mark-compacted;"
                "kvctl snapshot restore s.db --data-dir m2.etcd --bump-revision 1000;"
                "kvctl snapshot convert s.db s.kvb; kvctl snapshot restore s.kvb --data-dir m3.etcd/member --bump-revision 1000")
        self.sh("mkdir m4.etcd; cp m2.etcd/*.snapshot m4.etcd")
        refuses(self, "m4", "was interrupted")
        refuses(self, "m2", "would begin a separate cluster")
        self.bootstrap(NAMES)
        self.assertEqual(json.loads(self.ctl("m3", "get saved -w json"))["header"]["revision"], 1002)
        self.ctl_fails("m2", "get saved --rev 2", "compacted")
        assert_one_cluster(self)

    def test_a_restore_that_is_copied_over_the_data_wins_once(self):
        save_and_go_on(self)
        restore(self, "m1", ["m1"], "--data-dir new")
        self.sh("cp -r new/member m1.etcd")
        self.run_member("m1")
        self.put("newest", "", node="m1")
        self.kill("m1")
        self.run_member("m1")
        self.assertEqual(self.keys("m1"), ["newest", "saved"])
        self.assertIn("2 keys at revision 3", self.sh("kvd recover --data-dir m1.etcd/member/kvbus.former"))

    def test_a_restore_on_which_etcd_has_run_or_whose_log_is_damaged_stays_untouched(self):
        save_and_go_on(self)
        for name in ("m2", "m3"):
            restore(self, name, [name])
        self.sh("cp -r m2.etcd/member/wal elsewhere")
        self.spawn("etcd", ["etcd", *self.flags_of("m2"), "--advertise-client-urls=http://127.0.0.1:1", "--wal-dir=elsewhere"], READY)
        self.put("key", "", node="m2")
        self.stop("etcd")
        self.sh("""sed -i 's/"name":"m3"/"name":"m4"/' m3.etcd/member/wal/*.wal""")
        listing = "find m[23].etcd -printf '%p %s %T@\\n'"
        before = self.sh(listing)
        for name in ("m2", "m3"):
            refuses(self, name, "holds etcd's data")
        self.assertEqual(self.sh(listing), before)

    def test_the_last_member_saves_its_state_and_says_that_it_may_be_behind(self):
        self.bootstrap_three()
        self.put("saved", "", node="m1")
        self.kill("m2")
        self.kill("m3")
        self.await_metric("m1", "etcd_server_has_leader", lambda has: has == 0)
        self.ctl("m1", "snapshot save s.db")
        self.wait_for_log("m1", "may be behind")
        saved = self.attempt("kvctl --endpoints ipc://$PWD/m1.etcd/kvbus.run/root --command-timeout 2s snapshot save s.kvb")
        self.assertEqual((saved.returncode, b"may be behind" in saved.stderr), (0, True), saved)
        restore(self, "m4", ["m4"])
        self.run_member("m4")
        self.assertEqual(self.keys("m4"), ["saved"])


class DatabaseFile(MemberCase):
    PATH = "m1.etcd/member/snap/db"

    def assert_placeholder(self):
        self.says(f"kvctl snapshot restore {self.PATH} --data-dir copy", 3, "is a placeholder without data")
        self.assertEqual(os.listdir((self.dir / self.PATH).parent), ["db"])

    def test_after_a_stop_it_is_a_backup_for_kvbus_and_for_etcd(self):
        save_and_go_on(self)
        for name in ("m2", "m3"):
            restore(self, name, [name], "--skip-hash-check", self.PATH)
        self.run_member("m2")
        self.spawn("etcd", ["etcd", *self.flags_of("m3"), "--advertise-client-urls=http://127.0.0.1:1"], READY)
        self.assertEqual([self.keys("m2"), self.keys("m3")], [["later", "saved"]] * 2)

    def test_it_is_never_stale(self):
        save_and_go_on(self)
        self.sh(f"mkdir {self.PATH}.export; touch {self.PATH}.export/db {self.PATH}.placeholder-1")  # from an interrupted export
        self.run_member("m1")
        self.assert_placeholder()
        self.kill("m1")
        self.assert_placeholder()
        for timeout in ("0", "1us"):
            self.run_member("m1", f"--export-db-timeout={timeout}")
            self.stop("m1")
            self.assert_placeholder()
        self.assertRegex(self.log("m1"), "no backup of this member: .* longer than --export-db-timeout")

    def test_an_older_copy_in_its_place_is_not_ignored(self):
        save_and_go_on(self)
        self.sh(f"cp {self.PATH} old.db")
        self.run_member("m1")
        self.stop("m1")
        self.sh(f"cp old.db {self.PATH}")
        refuses(self, "m1", "that its last stop did not write")
        self.sh(f"rm {self.PATH}")
        self.run_member("m1")
        self.assertEqual(self.keys("m1"), ["later", "saved"])

    def test_it_has_the_last_write_after_a_crash_and_a_start_without_a_quorum(self):
        self.bootstrap_three()
        self.await_metric("m1", "kvbus_cluster_level", lambda level: level >= 16)
        self.put("first", "", node="m1")
        self.kill("m3")
        self.put("last", "", node="m1")
        self.kill("m1")
        self.kill("m2")
        known = len(self.log("m1"))
        self.run_member("m1", wait=False)
        self.wait_for_log("m1", "listens", known)
        self.stop("m1")
        restore(self, "m4", ["m4"], "--skip-hash-check", self.PATH)
        self.run_member("m4")
        self.assertEqual(self.keys("m4"), ["first", "last"])

    def test_it_stays_a_placeholder_while_a_rollback_is_possible(self):
        for name in ("m1", "m2"):  # The absent founder keeps the level down.
            self.run_member(name, *self.first_start(name, NAMES), wait=False)
        self.await_ready("m1")
        self.stop("m1")
        self.assert_placeholder()
        self.assertIn("reach level 16", self.log("m1"))

    def test_it_outlasts_a_failed_start(self):
        save_and_go_on(self)
        with socket.create_server(("127.0.0.1", self.ports["m1"])):
            self.assertEqual(self.run_member("m1", wait=False).wait(PATIENCE), 1)
        restore(self, "m2", ["m2"], "--skip-hash-check", self.PATH)
        self.sh(f"cp {self.PATH} before.db; echo damaged > m1.etcd/member/kvbus/CURRENT")
        self.assertEqual(self.run_member("m1", wait=False).wait(PATIENCE), 4)
        self.sh(f"cmp {self.PATH} before.db")

    def test_a_start_waits_for_a_long_export(self):
        slow_export = ["env", f"LD_PRELOAD={SLOW_DISK}", "KVBUS_TEST_SYNC_DELAY=delay", f"KVBUS_TEST_SYNC_DIR={self.dir}/{self.PATH}.export"]
        save_and_go_on(self)
        first = self.nodes["first"] = self.run_member("m1", "--export-db-timeout=10m", prefix=slow_export)
        (self.dir / "delay").write_text("600000")
        first.terminate()
        self.wait_for_log("m1", "exporting revision", self.log_starts["m1"])
        second = self.run_member("m1", wait=False)
        self.assertRaises(subprocess.TimeoutExpired, second.wait, LOCK_TIMEOUT_SECONDS + 2)
        self.assertIsNone(first.poll())
        (self.dir / "delay").unlink()
        self.assertEqual(first.wait(PATIENCE), 0)
        self.await_ready("m1")
        self.assertEqual(self.keys("m1"), ["later", "saved"])

    @unittest.skipUnless(can_make_namespaces(), "mounting a small filesystem needs root")
    def test_no_export_begins_on_a_nearly_full_disk(self):
        save_and_go_on(self, "--export-db-timeout=0")
        snap = (self.dir / self.PATH).parent
        small_disk = f'cp {snap}/db placeholder && mount -t tmpfs -o size=2m tmpfs {snap} && cp -p placeholder {snap}/db && exec "$@"'
        self.run_member("m1", prefix=["unshare", "--mount", "sh", "-c", small_disk, "sh"])
        self.put("large", bytes(1 << 20), node="m1")
        self.stop("m1")
        self.assertRegex(self.log("m1"), r"the export needs \d+ MiB of free disk space")
        self.assertNotIn("exporting revision", self.log("m1"))
        self.run_member("m1")
        self.assertEqual(self.keys("m1"), ["large", "later", "saved"])

    def test_a_stop_does_not_overwrite_a_restore(self):
        save_and_go_on(self)
        restore(self, "m1", ["m1"], "--data-dir new")
        self.run_member("m1")
        for before in ("true", "mv m1.etcd/member aside"):
            self.put("later", "", node="m1")
            self.sh(f"{before}; cp -r new/member m1.etcd")
            self.stop("m1")
            self.run_member("m1")
            self.assertEqual(self.keys("m1"), ["saved"])


class MemberDirectory(MemberCase):
    def test_it_has_all_of_the_data(self):
        save_and_go_on(self)
        self.sh("test -f m1.etcd/member/snap/db; etcdctl defrag --data-dir m1.etcd; mv m1.etcd/member aside; rmdir m1.etcd")
        self.run_member("m1")
        self.assertEqual(self.keys("m1"), [])
        self.kill("m1")
        self.sh("rm -r m1.etcd/member; mv aside m1.etcd/member")
        self.run_member("m1")
        self.assertEqual(self.keys("m1"), ["later", "saved"])

    def test_a_start_repairs_the_placeholder_of_the_log(self):
        save_and_go_on(self)
        self.sh("cp m1.etcd/member/wal/*.wal intact")
        for damage in ("truncate -s 0", "truncate -s 9", "rm"):
            self.sh(f"{damage} m1.etcd/member/wal/*.wal")
            self.run_member("m1")
            self.assertEqual(self.keys("m1"), ["later", "saved"])
            self.sh("cmp intact m1.etcd/member/wal/*.wal")
            self.assertEqual(self.sh("stat -c %a m1.etcd/member/wal/*.wal"), "600\n")
            self.kill("m1")

    @unittest.skipUnless(os.geteuid() == 0, "chown needs root")
    def test_a_recovery_by_root_gives_only_its_own_files_to_the_owner(self):
        save_and_go_on(self)
        store = "m1.etcd/member/kvbus"
        self.sh(f"chown -R nobody m1.etcd; touch {store}/notes")
        for damage, succeeds in ((":", True), (f"rm {store}/LOCK; truncate -s 0 {store}/*.wal", False)):
            with self.subTest(damage):
                self.sh(damage)
                self.assertEqual(self.attempt("kvd recover --data-dir m1.etcd").returncode == 0, succeeds)
                self.assertEqual(self.sh("find m1.etcd -user root"), f"{store}/notes\n")

    def test_removing_a_part_of_it_is_no_reset(self):
        save_and_go_on(self)
        self.sh("mkdir -p m2.etcd/member; mv m1.etcd/member/snap m1.etcd/member/wal m2.etcd/member")
        for name in ("m1", "m2"):
            refuses(self, name, "is incomplete")
        self.sh("mv m1.etcd/member/kvbus* m1.etcd")
        self.run_member("m1")
        self.assertEqual(self.keys("m1"), ["later", "saved"])

    def test_the_old_layout_moves_while_the_member_runs(self):
        save_and_go_on(self)
        self.sh("cd m1.etcd; mv member/kvbus* .; rm -r member")
        self.run_member("m1")
        self.wait_for_log("m1", "the member's data is in")
        self.put("moved", "", node="m1")
        self.ctl("m1", "snapshot save again.db")
        self.kill("m1")
        self.run_member("m1", "--name=other", "--data-dir=m1.etcd")
        self.assertEqual((self.keys("m1"), list(self.members("m1"))), (["later", "moved", "saved"], ["m1"]))
        self.stop("m1")
        self.assertEqual(os.listdir(self.dir / "m1.etcd"), ["member"])

    def test_a_member_that_has_lost_it_exits_and_names_the_way_back(self):
        self.bootstrap_three()
        self.put("key", "", node="m3")
        self.keys("m3")
        self.stop("m3")
        self.sh("rm -r m3.etcd/member")
        self.assertEqual(self.run_member("m3", *self.first_start("m3", NAMES), wait=False).wait(PATIENCE), 1)
        self.assertIn('"level":"fatal"', self.log("m3"))
        self.ctl("m1", f"member remove {self.members('m1')['m3']['ID']:x}")
        self.ctl("m1", f"member add m3 --peer-urls {self.peer_url('m3')}")
        self.sh("rm -r " + re.search(r"delete (\S+),", self.log("m3"))[1])
        self.run_member("m3", *self.first_start("m3", NAMES), "--initial-cluster-state=existing")
        self.assertEqual(self.keys("m3"), ["key"])
