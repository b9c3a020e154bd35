"""No start destroys a copy that may be the only one, and an error about damaged data names the copies."""
import os

from backups.fixture import refuses, restore, save_and_go_on
from etcd_member.fixture import MemberCase
from harness.cluster import PATIENCE

MEMBER = "m1.etcd/member"


class Copies(MemberCase):
    def test_an_emptied_log_does_not_cost_the_export(self):
        save_and_go_on(self)
        self.sh(f"cp {MEMBER}/snap/db before.db; echo damaged > {MEMBER}/kvbus/CURRENT")
        self.assertEqual(self.run_member("m1", wait=False).wait(PATIENCE), 4)
        self.assertIn("member/snap/db, at revision 3", self.log("m1"))
        for mistake in (f"rm -r {MEMBER}/kvbus/*", f"rm {MEMBER}/wal/*", f"rmdir {MEMBER}/kvbus"):
            self.sh(mistake)
            for flags in ((), ("--force-new-cluster",), ("--initial-cluster-state=existing",)):
                refuses(self, "m1", "member/snap/db, at revision 3", *flags)
        self.sh(f"cmp {MEMBER}/snap/db before.db; mv m1.etcd aside")
        restore(self, "m1", ["m1"], "--skip-hash-check", "before.db")
        self.run_member("m1")
        self.assertEqual(self.keys("m1"), ["later", "saved"])

    def test_an_older_log_does_not_cost_the_export(self):
        save_and_go_on(self)
        self.sh(f"cp -a {MEMBER}/kvbus older")
        self.run_member("m1")
        self.put("newest", "", node="m1")
        self.stop("m1")
        self.assertEqual(sorted(os.listdir(self.dir / MEMBER)), ["kvbus", "kvbus.member", "snap", "wal"])
        self.sh(f"rm -r {MEMBER}/kvbus; mv older {MEMBER}/kvbus")
        self.run_member("m1")
        restore(self, "m2", ["m2"], "--skip-hash-check", f"{MEMBER}/kvbus.former-db")
        self.run_member("m2")
        self.assertEqual(self.keys("m2"), ["later", "newest", "saved"])

    def test_a_longer_log_of_another_founding_does_not_cost_the_export(self):
        save_and_go_on(self)
        self.run_member("m1")
        self.stop("m1")
        self.sh("mv m1.etcd other")
        for flags in ((), ("--force-new-cluster",)):
            self.sh("rm -rf m1.etcd m2.etcd")
            self.bootstrap(["m1"])
            self.put("precious", "", node="m1")
            self.stop("m1")
            self.sh(f"rm -r {MEMBER}/kvbus; cp -a other/member/kvbus {MEMBER}")
            self.run_member("m1", *flags)
            self.stop("m1")
            self.assertIn(b"precious", (self.dir / MEMBER / "kvbus.former-db").read_bytes())

    def test_a_forced_start_from_an_older_copy_keeps_the_former_data(self):
        save_and_go_on(self, "--export-db-timeout=0")
        self.sh(f"cp -a {MEMBER}/kvbus older")
        self.run_member("m1")
        self.put("precious", "", node="m1")
        self.kill("m1")
        self.run_member("m1", "--force-new-cluster")
        self.kill("m1")
        self.sh(f"rm -r {MEMBER}/kvbus; mv older {MEMBER}/kvbus")
        self.run_member("m1", "--force-new-cluster")
        self.kill("m1")
        self.sh(f"rm {MEMBER}/kvbus/DURABLE")
        self.assertNotEqual(self.run_member("m1", wait=False).wait(PATIENCE), 0)
        self.assertIn("kvbus.former.1, at revision 4", self.log("m1"))

    def test_a_second_restore_keeps_what_the_first_has_set_aside(self):
        save_and_go_on(self, "--export-db-timeout=0")
        for _ in range(2):
            self.sh("kvctl snapshot restore s.db --data-dir m1.etcd/kvbus")
            self.run_member("m1", "--export-db-timeout=0")
            self.stop("m1")
        self.sh(f"echo damaged > {MEMBER}/kvbus/CURRENT")
        self.assertEqual(self.run_member("m1", wait=False).wait(PATIENCE), 4)
        self.assertRegex(self.log("m1"), r"kvbus.former, at revision 2: .*\n.*kvbus.former.1, at revision 3")
        self.sh(f"cd {MEMBER}; mv kvbus damaged; mv kvbus.former.1 kvbus")
        self.run_member("m1", "--force-new-cluster")
        self.assertEqual(self.keys("m1"), ["later", "saved"])

    def test_a_flag_that_is_left_set_does_not_pile_up_copies(self):
        save_and_go_on(self)
        for _ in range(3):
            self.run_member("m1", "--force-new-cluster")
            self.stop("m1")
        self.assertEqual([path.name for path in (self.dir / MEMBER).glob("kvbus.former*")], ["kvbus.former"])
