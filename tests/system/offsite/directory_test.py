"""An off-site copy in a directory: what it restores, and what it says when it cannot."""
import base64
import json
import os
import signal
import time

from conditions.forms import kvctl_at
from harness.cluster import wait_for
from offsite.fixture import OffsiteCase, time_text
from witness.fixture import found_with_witness, leader_first


class OneMember(OffsiteCase):
    def setUp(self):
        super().setUp()
        self.found_cluster(1)
        self.write("marked-key", "marked-value")
        self.start_uploader()
        self.await_copied()

    def write_segments(self, count):
        revisions = []
        for number in range(count):
            revisions.append(self.write(f"k{number % 2}", str(number)))
            self.await_copied()
        return revisions

    def test_the_newest_state_a_time_and_a_revision_come_back(self):
        early = self.write("a", "1")
        time.sleep(0.2)  # The moment must lie clearly between two writes.
        moment = time_text(time.time())
        deleted = self.write("a", None)
        last = self.write("b", "2")
        self.await_copied()
        self.kill("uploader")
        self.kill("n1")
        self.assert_restores(last)
        self.assert_restores(early, f"--until {moment}")
        self.assert_restores(deleted, f"--rev {deleted}")
        self.says(f"kvctl snapshot restore copy --data-dir x --rev {last + 1}", 3, f"the nearest is {last}")
        self.says("kvctl snapshot restore copy --data-dir x --rev 0", 128, "the first one is 1")
        self.says("kvctl snapshot restore copy --data-dir x --until 2001-01-01T00:00Z", 3, "the copy begins with revision 2")
        self.sh("for i in x y; do kvctl snapshot restore copy --data-dir $i --bump-revision 100; done; cmp x/RESTORE y/RESTORE")
        self.assertIn("Verified 1 bases", self.sh("kvctl snapshot verify copy"))
        self.sh(f"kvctl snapshot replay moment.kvb --from copy --until {moment}")
        self.assert_restores(early, url="moment.kvb")
        [span] = json.loads(self.sh("kvctl offsite list copy -w json"))
        self.assertEqual(span["firstRevision"], 2)
        self.sh(f"kvctl snapshot verify {span['url']} --until {span['from']}")
        self.assertRegex(self.sh("kvctl offsite list copy"), r"has 1 bases and \d+ segments.*\n  from \S+ \(revision 2\) to \S+\n")

    def test_a_stop_sends_the_last_writes_however_long_the_interval_is(self):
        self.stop("uploader")
        self.recipient = self.sh("rm secret.key; kvctl offsite keygen secret.key").strip()  # The new base shows the start.
        self.start_uploader(flags="--interval 2m", says="Copied a base")
        last = self.write("a", "1")
        self.stop("uploader")
        self.assert_restores(last)

    def test_the_uploader_goes_on_after_more_log_than_its_queue_holds(self):
        for _ in range(7):
            for _ in range(7):
                self.write("large", base64.b64encode(os.urandom(750_000)).decode())
            self.await_copied()
        self.assertGreater(sum(path.stat().st_size for path in self.objects("log")), 33 << 20)

    def test_other_keys_begin_a_new_chain_and_the_same_keys_do_not(self):
        self.stop("uploader")
        self.start_uploader()
        self.write_segments(1)
        self.assertIn("has 1 bases", self.sh("kvctl offsite list copy"))
        self.stop("uploader")
        self.recipient = self.sh("rm secret.key; kvctl offsite keygen secret.key").strip()
        self.start_uploader(says="Copied a base")
        self.assert_restores(self.write_segments(1)[-1])

    def test_only_the_secret_key_opens_the_objects_and_age_agrees(self):
        last = self.write("marked-key", "marked-value-2")
        self.await_copied()
        self.stop("uploader")
        for path in self.objects():
            self.assertNotIn(b"marked", bytes(path) + path.read_bytes())
        self.sh("age-keygen -o other.key 2>/dev/null; for part in copy/*/base/*; do age -d -i secret.key $part; done >base.kvb; kvctl snapshot verify base.kvb")
        self.says("kvctl snapshot verify copy --identity other.key", 3, "encrypted to other keys")
        self.says("env -u KVCTL_IDENTITY kvctl snapshot verify copy", 3, "--identity")
        self.sh("for object in copy/*/*/*; do age -d -i secret.key $object | age -r $(age-keygen -y other.key) >again; mv again $object; done")
        self.assert_restores(last, "--identity other.key")
        self.says("kvctl offsite copy copy", 128, "either --recipient")
        self.says("kvctl offsite copy copy --recipient secret.key", 128, "is a secret key")
        self.says("kvctl offsite keygen secret.key", 3, "File exists")

    def test_an_idle_cluster_sends_nothing_and_a_restart_goes_on(self):
        self.write_segments(1)
        before = self.objects()
        self.stop("uploader")
        self.start_uploader()
        self.await_copied()
        self.await_copied()
        self.assertEqual(self.objects(), before)
        self.kill("uploader")
        self.write("while", "away")
        self.stop("n1")
        self.start_members("n1")  # The entry is only on its disk now.
        self.start_uploader(flags="--interval 5s")
        self.await_copied()
        self.write("first", "at once")
        last = self.write("second", "at the stop")
        self.stop("uploader")
        self.assertEqual(len(self.objects("base")), 1)
        self.assert_restores(last)

    def test_a_missing_or_damaged_segment_is_named_with_the_latest_state(self):
        revisions = self.write_segments(3)
        self.stop("uploader")
        victim = self.objects("log")[-2]
        content = victim.read_bytes()
        latest = f"The latest state before that is revision {revisions[0]},"
        victim.write_bytes(content[:-1])
        for command in ("restore copy --data-dir x", "verify copy"):
            self.says(f"kvctl snapshot {command}", 3, f"{victim.name}: it is altered or cut off")
            self.says(f"kvctl snapshot {command}", 3, latest)
        victim.unlink()
        for command in ("restore copy --data-dir x", "verify copy"):
            self.says(f"kvctl snapshot {command}", 3, f"no object with the entries from {int(victim.name.split('-')[1])} to {int(victim.name[:20])}. {latest}")
        self.assert_restores(revisions[0], f"--rev {revisions[0]}")
        self.start_uploader()
        self.await_copied()
        self.assert_restores(revisions[-1])

    def test_the_latest_state_before_a_gap_restores_if_only_a_base_has_it(self):
        revision = self.write_segments(1)[0]
        self.stop("uploader")
        self.start_uploader(flags="--interval 100ms --keep 12s", says=f"at revision {revision} ")  # A base is due after a quarter of that time.
        self.stop("uploader")
        self.start_uploader()
        self.write_segments(1)
        lost = self.objects("log")
        self.write_segments(1)
        self.stop("uploader")
        for segment in lost:
            segment.unlink()
        self.says("kvctl snapshot restore copy --data-dir x", 3, f"The latest state before that is revision {revision},")
        self.assert_restores(revision, f"--rev {revision}")

    def test_a_dead_uploader_is_missed_until_its_copy_is_forgotten(self):
        doctor = f"{kvctl_at(self, 'n1')} doctor"
        self.assertRegex(self.sh(f"{kvctl_at(self, 'n1')} disk-history erase marked-key --yes"), r"copy keeps the values until 20\S+Z")
        self.kill("uploader")
        self.await_metric("n1", "kvbus_offsite_age_seconds", lambda age: age > 1)
        self.assertRegex(self.attempt(doctor).stdout.decode(), r"offsite: .* has all writes up to \d+ s ago, and no uploader runs")
        self.stop("n1")
        self.start_members("n1")
        self.assertRegex(self.attempt(doctor).stdout.decode(), r"offsite: .* has not been complete for at least \d+ s, and no uploader runs")
        self.sh(f"{kvctl_at(self, 'n1')} offsite forget copy")
        self.stop("n1")
        self.start_members("n1")
        self.assertNotIn("off-site", self.attempt(doctor).stdout.decode())
        self.assertEqual(self.metric("n1", "kvbus_offsite_age_seconds"), 0)

    def test_revert_takes_old_values_from_the_copy(self):
        self.write("k", "good")
        time.sleep(0.2)  # The moment must lie clearly between two writes.
        moment = time_text(time.time())
        self.write("k", "bad")
        self.await_copied()
        self.assertIn("good", self.sh(f"{kvctl_at(self, 'n1')} revert k --from copy --at {moment} --yes >&2; {kvctl_at(self, 'n1')} get k"))

    def test_retention_keeps_its_whole_period_and_nothing_of_others(self):
        self.stop("uploader")
        folder = self.objects()[0].parents[1]
        self.sh(f"cp -a {folder} copy/{'0' * 16}-{'1' * 16}; mkdir -p {folder}/log; echo mine >{folder}/log/0-notes")
        foreign = [path for path in self.objects() if folder not in path.parents]
        first_base = min(folder.glob("base/*"))
        self.start_uploader(flags="--interval 100ms --keep 2s")
        times = {}

        def has_expired():
            times[self.write("k", str(len(times)))] = time.time()
            return not first_base.exists() and len(list(folder.glob("log/*"))) < len(times) / 2
        wait_for(has_expired, self.logs)
        self.stop("uploader")
        oldest = min(revision for revision, written in times.items() if written > max(times.values()) - 1.5)
        self.assert_restores(oldest, f"--rev {oldest}", folder)
        self.sh(f"kvctl snapshot verify {folder}; grep mine {folder}/log/0-notes")
        self.assertTrue(all(path.exists() for path in foreign))
        self.says("kvctl snapshot restore copy --data-dir x", 3, "has copies of 2 clusters")

    def test_an_uploader_that_is_behind_follows_the_log_through_several_leaders(self):
        self.nodes["uploader"].send_signal(signal.SIGSTOP)
        for number in range(3):
            self.write(f"k{number}", "before the restart")
            self.stop("n1")
            self.start_members("n1")
        last = self.write("k0", "last")
        self.nodes["uploader"].send_signal(signal.SIGCONT)
        self.await_copied()
        self.assertEqual(len(self.objects("base")), 1)
        self.assert_restores(last)

    def test_a_start_from_an_old_disk_begins_a_new_chain(self):
        self.stop("n1")
        self.sh("cp -a n1.etcd old.etcd")
        self.start_members("n1")
        lost = self.write_segments(3)[-1]
        moment = time_text(time.time())
        self.stop("n1")
        self.sh("rm -r n1.etcd; mv old.etcd n1.etcd")
        del self.changes[1:]
        self.nodes["uploader"].send_signal(signal.SIGSTOP)
        self.start_members("n1")
        last = max(self.write(f"other{number}", "history") for number in range(8))
        self.nodes["uploader"].send_signal(signal.SIGCONT)
        self.await_copied()
        self.assert_restores(last)
        self.says(f"kvctl snapshot restore copy --data-dir x --until {moment}", 3, f"The latest state before that is revision {lost},")


class Clusters(OffsiteCase):
    def test_the_copy_follows_failovers_and_another_uploader_takes_over(self):
        found_with_witness(self)
        self.start_uploader("first", "--interval 1s")
        self.await_copied()
        self.start_uploader("second", "--interval 1s", says="Standing by")
        leader, follower = leader_first(self)
        self.write("a", "1", leader)
        self.await_copied(follower)
        self.assertEqual(len({path.name.split("-")[4 if "base" in path.parts else 5][:16] for path in self.objects()}), 1)
        self.kill(leader)
        self.write("b", "2", follower)
        self.kill("first")
        last = self.write("c", "3", follower)
        self.await_copied(follower)
        self.assertEqual(len(self.objects("base")), 1)
        self.assert_restores(last)
