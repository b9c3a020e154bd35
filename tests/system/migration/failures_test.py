"""A migration that is killed, overtaken or disturbed resumes or stops with a clear error, and etcd stays usable."""
import random
import signal
import time

from etcd_api.fixture import b64
from harness.cluster import wait_for
from migration.fixture import FINISHED, MigrationCase


class Failures(MigrationCase):
    def churn(self, dice, rounds=3, size=100):
        """Returns the revision."""
        for _ in range(rounds):
            reply = self.call("kv/txn", {"success": [
                {"request_delete_range": {"key": b64(f"key{number}")}} if dice.random() < 0.3 else
                {"request_put": {"key": b64(f"key{number}"), "value": b64(dice.randbytes(size))}}
                for number in dice.sample(range(1000), 100)]}, node="m1")
        return int(reply["header"]["revision"])

    def ends_equal(self):
        expected = self.contents()
        self.cut_over()
        self.assertTrue(self.contents() == expected)

    def test_killed_at_any_moment_and_overtaken_by_compactions(self):
        self.start_both()
        dice = random.Random(1)
        self.call("kv/compaction", {"revision": self.churn(dice, 20, 10_000)}, node="m1")
        for attempt in range(12):
            self.background("follower", self.migrate())
            time.sleep(dice.uniform(0, 0.5))  # The kill comes at a random moment.
            self.kill("follower")
            revision = self.churn(dice, size=10_000)
            if attempt % 2:
                self.call("kv/compaction", {"revision": revision - dice.randrange(3)}, node="m1")
        self.ends_equal()
        self.assertEqual(list(self.dir.glob("kvbus-migrate*")), [])

    def test_overtaken_while_it_follows_and_through_the_loss_of_members(self):
        self.start_both(3)
        dice = random.Random(2)
        follower = self.background("follower", self.migrate())
        self.wait_for_log("follower", "lag:")
        follower.send_signal(signal.SIGSTOP)
        self.kill("e1")
        self.kill("m2")
        self.spawn("e1", self.etcd_commands["e1"])
        self.eventually(f"etcdctl --endpoints {self.url('m1')} put second key")
        self.call("kv/compaction", {"revision": self.churn(dice)}, node="m1")
        follower.send_signal(signal.SIGCONT)
        wait_for(lambda: "lag:" in self.log("follower").partition("from a new snapshot")[2], self.logs)
        self.stop("follower")
        self.assertIn("Run the command again to resume", self.log("follower"))
        self.run_member("m2", "--initial-cluster-state=migration")
        self.ends_equal()

    def test_a_late_writer_undoes_the_cutover_and_loses_nothing(self):
        self.start_both()
        self.await_stop_request()
        self.nodes["cutover"].send_signal(signal.SIGSTOP)
        self.ctl("m1", "alarm disarm")
        self.put("late", "write", node="m1")
        self.nodes["cutover"].send_signal(signal.SIGCONT)
        self.await_exit("cutover", 1, "etcd takes writes again")
        self.says(self.natively("put key value"), 4, "takes no other writes")
        self.ends_equal()

    def test_a_cutover_that_cannot_finish_gives_the_writes_back_to_etcd(self):
        self.start_both()
        for flags, text in {"--timeout 300ms": "not stopped within --timeout", "--stop-etcd false": "--stop-etcd has failed"}.items():
            self.says(self.migrate(f"--cutover {flags}"), 1, text)
            self.put("after", flags, node="m1")
        self.await_stop_request()
        self.nodes["cutover"].terminate()
        self.await_exit("cutover", 1, "The cutover is undone")
        self.put("after", "the signal", node="m1")
        self.kill("e1")
        self.says(self.migrate("--open-without-etcd"), 1, "kvbus may lack writes")

    def test_the_next_run_lifts_the_fence_of_a_killed_one(self):
        self.start_both()
        self.await_stop_request()
        self.kill("cutover")
        self.background("follower", self.migrate())
        self.wait_for_log("follower", "an interrupted cutover is undone")
        self.put("second", "key", node="m1")
        self.ends_equal()

    def test_killed_after_etcd_has_stopped(self):
        self.start_both()
        expected = self.contents()
        self.await_stop_request()
        self.kill("cutover")
        self.kill("e1")
        self.says(self.migrate("--cutover"), 1, "use --open-without-etcd")
        self.assertIn(FINISHED, self.sh(self.migrate("--open-without-etcd 2>&1")))
        self.wait_for_log("m1", "serves etcd's clients")
        self.assertEqual(self.contents(), expected)
        self.stop("m1")
        self.restart_etcd()
        self.ctl_fails("m1", "put key value", "corrupt")
        self.run_member("m1", "--initial-cluster-state=migration", f"--listen-client-urls={self.url('spare')}")
        self.says(self.cutover(), 1, "its etcd runs again")

    def test_killed_and_disarmed_before_etcd_has_stopped(self):
        self.start_both()
        self.await_stop_request()
        self.kill("cutover")
        self.ctl("m1", "alarm disarm")
        self.put("late", "write", node="m1")
        self.kill("e1")
        self.says(self.cutover(), 1, "start etcd, and run the command again")
        self.restart_etcd()
        self.ends_equal()

    def test_an_undo_ends_the_stop_command_and_uses_any_member(self):
        self.start_both(3)
        script = f"kill -KILL {self.nodes['e1'].pid}; flock running sleep 600 & wait"
        self.says(f"kvbus-migrate --from {self.url('m1')} --to m1.etcd --cutover --timeout 2s --stop-etcd '{script}'", 1, "The cutover is undone")
        self.sh("test -e running; flock running true")
        self.put("second", "key", node="m2")

    def test_an_etcd_with_another_history_is_noticed(self):
        self.start_both()
        self.background("follower", self.migrate())
        self.wait_for_log("follower", "lag:")
        self.stop("follower")
        self.kill("e1")
        self.sh("rm -r e1.data")
        self.restart_etcd()
        self.says(self.cutover(), 1, "etcd is behind its copy")
        self.put("first", "other", node="m1")
        self.says(self.cutover(), 1, 'the key "first" differs')
        self.put("still", "usable", node="m1")
