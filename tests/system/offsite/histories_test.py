"""Seeded histories in compressed time: an upload every 100 ms stands for one every ten seconds, so a minute stands for 100.

Members fail and are replaced, two uploaders are killed and paused, old objects expire, and a proxy spoils the requests. Random moments must restore
exactly, or name their gap. KVBUS_TEST_SEEDS and KVBUS_TEST_MOMENTS set the number of histories, and of moments in each that must restore.
"""
import os
import re
import signal
import time
from collections import Counter, namedtuple
from random import Random

from harness.writer import Writer
from offsite.buckets import SpoilingProxy, start_rclone, use_bucket
from offsite.fixture import OffsiteCase, time_text
from witness.fixture import ask, leader_first

SEEDS, MOMENTS = int(os.environ.get("KVBUS_TEST_SEEDS", 1)), int(os.environ.get("KVBUS_TEST_MOMENTS", 10))
MOMENTS_PER_PHASE = 10
KEEP_SECONDS = 40
UPLOADERS = ("first", "second")
# Cluster time stands still during an election, so a write that is read only after one counts as that much later.
LATENESS_SECONDS_MAX = 5
ALL_KEYS = dict(key=b"\0", range_end=b"\0")

Write = namedtuple("Write", "revision sent acknowledged")


class Histories(OffsiteCase):
    def begin(self, seed):
        self.random, self.values, self.tally = Random(seed), Random(f"{seed}/values"), Counter()
        self.proxy = SpoilingProxy(self, start_rclone(self), seed)
        use_bucket(self, self.proxy.port)
        self.env |= {"KVD_SNAPSHOT_LOG_BYTES": "1MiB", "KVD_SNAPSHOT_LOG_KEPT": "256KiB"}
        self.found_cluster(3)
        self.names, self.clients = list(self.ports), [self.client(name) for name in self.ports]
        self.lease = int(ask(self, "n1", "LeaseGrant", TTL=36_000)["ID"])
        for name in UPLOADERS:
            self.start_copying(name)
        self.await_copied()
        self.proxy.share = 0.1
        self.writer = Writer(self, self.write_randomly, pause=0.005)

    def start_copying(self, name):
        self.start_uploader(name, f"--interval 100ms --keep {KEEP_SECONDS}s", says="")

    def write_randomly(self, _):
        """Each call makes exactly one revision."""
        def put(key):
            return dict(request_put=dict(key=key, value=self.values.randbytes(self.values.randrange(2000)), lease=self.values.choice([0, self.lease])))
        first, second = (b"k%d" % number for number in self.values.sample(range(50), 2))
        operations = [put(first), self.values.choice([put(second), dict(request_delete_range=dict(key=second))])]
        sent, reply = time.time(), self.values.choice(self.clients).attempt("Txn", 0.3, success=operations)
        return Write(int(reply["header"]["revision"]), sent, time.time()) if isinstance(reply, dict) else None

    def linger(self, seconds_max):
        time.sleep(self.random.uniform(0, seconds_max))  # A fault lasts this long.

    def kill_the_leader(self):
        self.kill(leader := leader_first(self)[0])
        self.linger(2)
        self.start_members(leader)

    def replace_a_member(self):
        old, new = self.random.choice(self.names), f"n{len(self.ports) + 1}"
        old_id = int(ask(self, old, "Status")["header"]["member_id"])
        self.kill(old)
        self.names.remove(old)
        ask(self, self.names[0], "MemberRemove", ID=old_id)
        ask(self, self.names[0], "MemberAdd", peerURLs=[self.peer_url(new)])
        self.names.append(new)
        self.run_member(new, *self.first_start(new, self.names), "--initial-cluster-state=existing")
        self.clients = [self.client(name) for name in self.names]

    def kill_uploaders(self):
        for name in (victims := self.random.sample(UPLOADERS, self.random.choice([1, 2]))):
            self.kill(name)
        self.linger(5)
        for name in victims:
            self.start_copying(name)

    def lose_a_part_of_the_log(self):
        """No uploader runs until the members have dropped it from their disks and their memory."""
        for name in UPLOADERS:
            self.kill(name)
        for _ in range(8):
            ask(self, self.names[0], "Put", key=b"large", value=bytes(500_000))
            self.linger(0.2)
        ask(self, self.names[0], "DeleteRange", key=b"large")
        for name in self.names:
            self.kill(name)
            self.start_members(name)
        for name in UPLOADERS:
            self.start_copying(name)

    def pause_an_uploader(self):
        """If it was the chosen one, both upload for a moment afterwards."""
        process = self.nodes[self.random.choice(UPLOADERS)]
        process.send_signal(signal.SIGSTOP)
        self.linger(2)
        process.send_signal(signal.SIGCONT)

    def take_the_bucket_away(self):
        self.proxy.is_away = True
        self.linger(3)
        self.proxy.is_away = False

    def records_of(self, name, **fields):
        return ask(self, name, "Range", **ALL_KEYS, **fields).get("kvs", [])

    def restored_revision(self, flags):
        """Compares the restored state with the cluster's own history. Returns the revision, or else the error."""
        done = self.attempt(f"rm -rf r.etcd; kvctl snapshot restore '{self.url}' --data-dir r.etcd {flags}")
        if done.returncode != 0:
            return done.stderr.decode()
        self.bootstrap(["r"])
        revision, records = int(ask(self, "r", "Status")["header"]["revision"]), self.records_of("r")
        self.kill("r")
        self.assertTrue(records == self.records_of(self.names[0], revision=revision), f"{flags} gave a wrong state of revision {revision}")
        return revision

    def check_gap(self, error, write):
        """The members had dropped the log before an uploader could read it."""
        latest = re.search(r"has no object with the entries from \d+ to \d+\. The latest state before that is revision (\d+),", error)
        self.assertTrue(latest, f"{write}: {error}{self.logs()}")
        self.assertLessEqual(int(latest[1]), write.revision)
        return f"--rev {latest[1]}", int(latest[1])

    def await_new_writes(self):
        self.writer.await_progress()
        self.copied = self.writer.acknowledged.copy()
        self.await_copied(self.names[0])

    def random_write(self):
        """One that is in the copy, and does not expire during its restore."""
        while not (writes := [each for each in self.copied if each.sent > time.time() - KEEP_SECONDS * 0.75]):
            self.await_new_writes()
        return self.random.choice(writes)

    def check_moment(self, write):
        writes = self.writer.acknowledged.copy()
        is_by_time = self.random.random() < 0.5
        revision = self.restored_revision(f"--until {time_text(write.acknowledged)}" if is_by_time else f"--rev {write.revision}")
        self.tally["gap" if isinstance(revision, str) else "time" if is_by_time else "revision"] += 1
        if isinstance(revision, str):
            flags, latest = self.check_gap(revision, write._replace(revision=writes[-1].revision) if is_by_time else write)
            self.assertEqual(self.restored_revision(flags), latest)
        elif is_by_time:
            later = min((each.revision for each in writes if each.sent > write.acknowledged + 0.002), default=revision + 1)
            earlier = max((each.revision for each in writes if each.acknowledged < write.acknowledged - LATENESS_SECONDS_MAX), default=0)
            self.assertTrue(earlier <= revision < later, f"the time of {write} gave revision {revision}")
        else:
            self.assertEqual(revision, write.revision)

    def play(self, seed):
        begun = time.monotonic()
        faults = [self.kill_the_leader, self.replace_a_member, self.kill_uploaders, self.lose_a_part_of_the_log, self.pause_an_uploader, self.take_the_bucket_away]
        self.begin(seed)
        # On a slow machine, one fault's gap can fill most of a phase.
        while self.tally["time"] + self.tally["revision"] < MOMENTS:
            self.assertLess(self.tally["gap"], 3 * MOMENTS)
            for fault in self.random.sample(faults, len(faults)):
                fault()
                self.linger(0.5)
            self.await_new_writes()
            for _ in range(MOMENTS_PER_PHASE):
                self.check_moment(self.random_write())
        last = self.writer.finish()[-1]
        self.await_copied(self.names[0])
        self.assertGreaterEqual(self.restored_revision(""), last.revision)
        for name in UPLOADERS:
            self.stop(name)
        self.proxy.share = 0
        self.sh(f"kvctl snapshot verify '{self.url}'")
        requests = Counter(method for method, *_ in self.proxy.requests)
        print(f"seed {seed}: {(time.monotonic() - begun) / 36:.1f} compressed hours, {last.revision} revisions, {dict(self.tally)}, {dict(requests)}", flush=True)


for each_seed in range(1, SEEDS + 1):
    setattr(Histories, f"test_seed_{each_seed}", lambda self, seed=each_seed: self.play(seed))
