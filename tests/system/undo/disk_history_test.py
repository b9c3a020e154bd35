"""Compacted changes are read from the members' disks, with the commands and the permissions of recent ones."""
import json
import os
import time
from datetime import datetime, timezone

from harness.bulk_writer import BulkWriter
from harness.cluster import wait_for
from harness.conditions import HOST
from kvctl.client_url import ClientUrlCase
from undo.fixture import THREE, HistoryCase


class OneMember(HistoryCase):
    def start(self, *flags):
        self.bootstrap(["m1"], *flags)
        self.use("m1")

    def test_a_restart_keeps_compacted_changes_and_their_times(self):
        self.start()
        self.sh("kvctl put app/a one; kvctl put app/b two; kvctl put app/same three")
        time.sleep(1.2)  # The next whole second is after these writes, and before the following ones.
        intact = datetime.now(timezone.utc).strftime("%FT%TZ")
        self.sh("kvctl put app/a wrong; kvctl del app/b; kvctl put app/new four")
        self.compact()
        self.restart(["m1"])

        self.ctl_fails("m1", "get app/a --rev 4", "required revision has been compacted")
        self.assertEqual(self.sh(f"kvctl get --prefix app/ --at {intact}").split(), ["app/a", "one", "app/b", "two", "app/same", "three"])
        self.assertEqual(self.sh("kvctl get app/b --rev 5 --print-value-only; kvctl get app/b --rev 6"), "two\n")
        self.assertEqual(self.sh("kvctl get --prefix app/ --rev 4 --keys-only --order descend --limit 1").split(), ["app/same"])
        self.assertEqual(self.sh("kvctl ls app/ --rev 4").split(), ["app/a", "app/b", "app/same"])
        self.assertEqual(self.sh("kvctl diff --rev 4 app/").splitlines(), ['~ "app/a" "one" "wrong"', '- "app/b" "two"', '+ "app/new" "four"'])
        changes = json.loads(self.sh("kvctl history --prefix app/ --times -w json"))
        self.assertEqual([each["revision"] for each in changes], list(range(2, 8)))
        self.assertEqual([each["time"] < intact for each in changes], [True] * 3 + [False] * 3)
        self.sh("kvctl revert --prefix app/ --only 6 --yes")
        self.assertEqual(self.sh("kvctl get --prefix app/ --print-value-only").split(), ["wrong", "two", "four", "three"])
        self.sh(f"kvctl revert --prefix app/ --at {intact} --yes")
        self.assertEqual(self.sh("kvctl get --prefix app/ --print-value-only").split(), ["one", "two", "three"])

    def test_each_option_of_get_gives_the_same_after_a_compaction(self):
        self.start()
        self.sh("for key in a b c d b a; do kvctl put $key $((9 - ++count)); done; kvctl del c; kvctl put b later")
        options = [f"--{bound}-{kind}-rev 4" for bound in ("min", "max") for kind in ("create", "mod")]
        options += ["--sort-by value --keys-only", "--sort-by version --limit 2 --order descend", "--count-only"]
        script = "; ".join(f"kvctl get --from-key a --rev 7 {each}; echo ---" for each in options)
        before = self.sh(script)
        self.assertEqual(len(set(before.split("---\n"))), len(options) + 1, before)
        self.compact()
        self.assertEqual(self.sh(script), before)

    def test_a_crash_right_after_a_compaction_leaves_no_gap(self):
        self.start()
        self.sh("kvctl put a old; kvctl put a new; kvctl compact 3; kvctl put b stores-the-commit-index")
        self.kill("m1")
        self.run_member("m1")
        self.assertEqual(self.sh("kvctl get a --rev 2 --print-value-only"), "old\n")

    def test_skipped_keys_are_named_and_never_guessed(self):
        self.start("--disk-history-skip=app/beat/")
        self.sh("kvctl put app/beat/1 old; kvctl put app/a old; kvctl put app/beat/1 new; kvctl put app/a new")
        self.compact()
        self.says("kvctl get app/beat/1 --rev 3", 4, "disk-history-skip")
        self.says("kvctl get --prefix app/ --rev 3", 0, 'begin with "app/beat/"')
        self.says("kvctl revert --prefix app/ --rev 3 --yes", 0, "1 key that the history on disk does not keep")
        self.assertEqual(self.sh("kvctl get --prefix app/ --print-value-only").split(), ["old", "new"])

    def test_a_variable_is_read_without_its_quotes(self):
        self.env["KVD_DISK_HISTORY_SKIP"] = '"secrets/"\r'
        self.start()
        self.sh("kvctl put secrets/a old; kvctl del secrets/a")
        self.compact()
        self.says("kvctl get secrets/a --rev 2", 4, "disk-history-skip")
        self.says("KVD_DISK_HISTORY_SKIP='secrets/ # why' kvbus-etcd --data-dir other", 128, "KVD_DISK_HISTORY_SKIP")

    def test_a_compaction_right_after_a_large_deletion_leaves_no_gap(self):
        self.start()
        self.sh("kvctl put app/a precious; kvctl del app/a")
        keys = BulkWriter(self, "m1", count=800).wait()
        deleted = self.revision() + 1
        self.sh(f"kvctl del --prefix bulk/; kvctl put tick tock; kvctl compact {deleted + 1}; kvctl defrag")
        self.assertEqual(len(self.sh(f"kvctl get --prefix bulk/ --rev {deleted - 1} --keys-only").split()), len(keys))
        self.sh("kvctl revert --prefix app/ --rev 2 --yes")

    def test_an_erased_history_stays_erased(self):
        self.start()
        self.sh("kvctl put a a-secret; kvctl del a; kvctl history a; kvctl get a --at 1ms")
        self.says("kvctl disk-history erase", 128, "--yes")
        self.sh("kvctl disk-history erase --yes")
        self.restart(["m1"])
        self.sh("kvctl put b later; kvctl del b")
        self.compact()
        self.says("kvctl get a --rev 2", 4, "revisions up to 3 are compacted, and in no member's history on disk")
        self.assertEqual(self.sh("kvctl get b --rev 4 --print-value-only"), "later\n")

    def test_an_existing_member_needs_the_setting_once(self):
        self.start("--disk-history=off")
        self.sh("kvctl put a one")
        self.restart(["m1"])
        self.assertFalse(self.status()["m1"]["records"])
        self.assertIn("disk-history = on", self.attempt("kvctl doctor").stdout.decode())
        self.restart(["m1"], "--disk-history=720h,10GiB")
        self.restart(["m1"])
        self.sh("kvctl put a two")
        self.compact()
        self.assertEqual(self.sh("kvctl get a --rev 2 --print-value-only"), "one\n")
        self.assertIn("Undo reaches back to", self.attempt("kvctl doctor").stdout.decode())
        self.assertGreater(self.metric("m1", "kvbus_disk_history_reach_seconds"), 0)

    def test_the_oldest_changes_go_at_the_bound(self):
        self.start("--disk-history=2MiB")
        for _ in range(12):
            self.sh("kvctl put large", os.urandom(300_000))
        self.compact()
        self.sh(f"kvctl get large --rev {self.revision() - 2} --file last")
        wait_for(lambda: 0 < self.status()["m1"]["bytes"] <= 2 << 20, self.status)
        self.says("kvctl get large --rev 2", 4, "in no member's history on disk")

    def test_it_leaves_a_full_disk_to_the_log(self):
        self.start()
        self.sh("kvctl put a one; kvctl get a --at 1ms")
        wait_for(lambda: self.status()["m1"]["bytes"] > 0, self.status)
        disk = os.statvfs(self.dir)
        self.restart(["m1"], f"--disk-free-min={disk.f_bavail * disk.f_frsize * 2}")
        self.wait_for_log("m1", "the history on disk drops the revisions before 3 early")
        wait_for(lambda: self.status()["m1"]["bytes"] == 0, self.status)


class SeveralMembers(HistoryCase):
    def damage(self, name):
        self.stop(name)
        for file in self.dir.glob(f"{name}.etcd/member/kvbus/history/0*"):
            file.write_bytes(b"damaged" + file.read_bytes()[7:])
        self.run_member(name)

    def test_another_cluster_at_an_advertised_url_is_not_read(self):
        self.bootstrap(["other"])
        self.use("other")
        self.sh("kvctl put a foreign; kvctl put a foreign")
        names = ["m1", "m2"]
        self.run_member("m1", *self.first_start("m1", names), "--disk-history=off", f"--advertise-client-urls=http://{HOST}:{self.ports['other']}", wait=False)
        self.run_member("m2", *self.first_start("m2", names), "--disk-history=off")
        self.use("m2")
        self.sh("kvctl put a one; kvctl put a two")
        self.compact()
        self.says("kvctl get a --rev 2", 4, "another cluster answers there")

    def test_a_gap_at_the_end_shows_at_once(self):
        """The returning member applies the deletion together with its compaction, and cannot retain so much. At level 19 it copies nothing."""
        self.bootstrap(THREE, "--hold-level=19")
        self.use("m1")
        for number in range(60):
            self.put(f"large/{number}", "v" * 1_000_000, node="m1")
        wait_for(lambda: self.status()["m3"]["firstRevision"], self.status)
        self.ctl("m3", "get none")
        self.stop("m3")
        deleted = self.revision() + 1
        self.sh(f"kvctl del --prefix large/; kvctl compact {deleted}")
        self.run_member("m3", "--hold-level=19", "--memory-budget=256MiB")
        self.wait_for_log("m3", f"the history on disk has a gap before revision {deleted + 1}")
        wait_for(lambda: self.status()["m3"]["firstRevision"] is None, self.status)

    def test_a_gap_ends_where_the_longest_history_begins(self):
        """At level 19 no member copies what it lacks."""
        names = ["m1", "m2"]
        self.bootstrap(names, "--hold-level=19", "--disk-history=off")
        self.use("m1")
        for name in names:
            self.sh(f"kvctl put a before-{name}")
            self.compact()
            self.ctl(name, "put stores the-commit-index")
            self.restart([name], "--hold-level=19", "--disk-history=on")
        for name in names:
            self.use(name)
            self.says("kvctl get a --rev 2", 4, "revisions up to 3 are compacted")

    def test_another_member_covers_a_gap(self):
        """At level 19 no member repairs its files. The third one holds the level throughout."""
        self.bootstrap(THREE, "--hold-level=19")
        self.use("m1")
        self.sh("kvctl put a one; kvctl put a two")
        self.compact()
        for name in THREE:
            self.ctl(name, "get a")  # Each member has applied the changes before it stops.
        self.damage("m1")
        self.assertEqual(self.sh("kvctl get a --rev 2 --print-value-only"), "one\n")
        self.wait_for_log("m1", "the history on disk has a gap")
        self.damage("m2")
        self.stop("m3")
        self.says("kvctl --command-timeout 2s get a --rev 2", 4, "history on disk that could be read (")


class Permissions(ClientUrlCase):
    def test_a_user_reads_only_its_own_keys(self):
        self.run_member("m1")
        self.add_users()
        self.sh("; ".join(self.kvctl(each) for each in ("put app/a old", "put other old", "del --prefix app/", "del other", "compact 5")))
        self.assertEqual(self.sh(self.kvctl("get app/a --rev 3 --print-value-only", "alice")), "old\n")
        for command in ("get other --rev 3", "history other", "diff --rev 3 ''", "disk-history erase --yes"):
            self.says(self.kvctl(command, "alice"), 4, "may not")

    def test_a_later_permission_does_not_reach_compacted_values(self):
        self.run_member("m1")
        self.sh("; ".join(self.kvctl(each) for each in ("put app/a leaked", "put app/a harmless", "compact 3")))
        self.add_users()
        self.sh("; ".join(self.kvctl(each) for each in ("put app/a later", "put other 2", "compact 5")))
        for keys in ("app/a", "--prefix app/"):
            self.says(self.kvctl(f"get {keys} --rev 2", "alice"), 4, "older than this user's permission")
        self.assertNotIn(b"leaked", self.attempt(self.kvctl("history app/a", "alice")).stdout)
        self.assertEqual(self.sh(self.kvctl("get app/a --rev 3 --print-value-only", "alice")), "harmless\n")
        self.assertEqual(self.sh(self.kvctl("get app/a --rev 2 --print-value-only")), "leaked\n")
