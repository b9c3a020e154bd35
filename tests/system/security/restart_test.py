"""Who may do what by both protocols, with a quorum, and at the only member that returns after a crash."""
from concurrent.futures import ThreadPoolExecutor

from etcd_member.fixture import NAMES
from kvctl.client_url import USERS, ClientUrlCase, certificate

CALLERS = ("root", "alice", "server")  # The certificate `server` names no user.
READS = {"get app/k --consistency s": {"root", "alice"}, "get other --consistency s": {"root"}, "snapshot save $(mktemp -u XXXXXXXXXX.db)": {"root"}}
CHANGES = ("user add bob --no-password", "user grant-role alice root", "role delete app", "auth disable",
           "member add m4 --peer-urls http://127.0.0.1:1 --learner", "member remove 1234")
DENIALS = ("permission denied", "may not", "was removed", "only itself")


class Restart(ClientUrlCase):
    def setUp(self):
        super().setUp()
        self.bootstrap(NAMES)
        self.sh(self.kvctl("put app/k v"))

    def run_as(self, tool, caller, command, timeout="30s"):
        return self.attempt(f"ETCDCTL_COMMAND_TIMEOUT={timeout} {tool} --endpoints {self.url()} {certificate(caller)} {command}")

    def assert_reads(self, expected):
        for tool in ("etcdctl", "kvctl"):
            for command, allowed in expected.items():
                with self.subTest(tool=tool, command=command):
                    results = {caller: self.run_as(tool, caller, command) for caller in CALLERS}
                    self.assertEqual({caller for caller, done in results.items() if done.returncode == 0}, allowed, results)
                    for caller in set(CALLERS) - allowed:
                        self.assertRegex(results[caller].stderr.decode(), "|".join(DENIALS))

    def assert_changes_fail(self, callers, reasons, timeout="30s"):
        attempts = [(tool, caller, change, timeout) for tool in ("etcdctl", "kvctl") for caller in callers for change in CHANGES]
        with ThreadPoolExecutor(4) as pool:
            for attempt, done in zip(attempts, pool.map(lambda each: self.run_as(*each), attempts)):
                self.assertNotEqual(done.returncode, 0, attempt)
                self.assertRegex(done.stderr.decode(), reasons, attempt)

    def crash_and_start_one(self):
        for name in NAMES:
            self.kill(name)
        self.run_member("m1", wait=False)
        self.eventually(self.kvctl("get app/k --consistency s"))

    def restore_quorum(self):
        for name in NAMES[1:]:
            self.run_member(name, wait=False)
        self.eventually(self.kvctl("get app/k"))

    def test_the_matrix_before_and_after_a_crash(self):
        self.add_users()  # The last entry enables authentication.
        self.assert_reads(READS)
        self.crash_and_start_one()
        self.assert_reads(READS)
        self.assert_changes_fail(["server"], ".", "300ms")
        self.restore_quorum()
        self.assert_changes_fail(CALLERS[1:], "|".join((*DENIALS, "no member|there is no")))
        self.assertEqual(self.sh(self.kvctl("user list")).split(), ["alice", "root"])
        self.assertEqual(len(self.sh(self.kvctl("member list")).splitlines()), len(NAMES))
        self.assert_reads(READS)

    def test_each_kind_of_last_change_counts(self):
        self.add_users()
        for change, undo in (("user revoke-role alice app", ["user grant-role alice app"]), ("user delete alice", USERS[4:6]),
                             ("role grant-permission app --prefix write app/", [USERS[3]]), ("role revoke-permission app --prefix app/", [USERS[3]])):
            with self.subTest(change):
                self.sh(self.kvctl(change))
                self.crash_and_start_one()
                self.assert_reads({"get app/k --consistency s": {"root"}})
                self.restore_quorum()
                for command in undo:
                    self.sh(self.kvctl(command))
                self.sh(self.kvctl("get app/k", "alice"))

    def test_a_refused_change_restricts_nobody(self):
        self.add_users()
        self.assertNotEqual(self.run_as("kvctl", "alice", "user revoke-role root root").returncode, 0)
        self.crash_and_start_one()
        self.assert_reads(READS)

    def test_callers_that_wait_for_a_quorum_do_not_hold_up_a_backup(self):
        self.add_users()
        for name in NAMES[1:]:
            self.kill(name)
        waiting = [self.background(f"caller{number}", f"env ETCDCTL_COMMAND_TIMEOUT=60s etcdctl --endpoints {self.url()} {certificate('root')} get k")
                   for number in range(8)]
        self.assert_reads(READS)
        self.assertNotIn(0, [each.poll() for each in waiting])
