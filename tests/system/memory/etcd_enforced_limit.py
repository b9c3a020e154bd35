"""python3 -m memory.etcd_enforced_limit MIB [SECONDS [SEED]]: a seeded mix of loads on a kvbus-etcd whose kernel has only MIB of memory.

Fails on an OOM kill, a lost write, or a well-behaved client that is not served. Each load runs at least once."""
import itertools
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import harness.cluster
from etcd_member.fixture import KVBUS_ETCD, READY
from harness.cluster import wait_for
from memory.etcd_load import MB, NO_SPACE, OK, Load, PromptWatcher, under
from memory.fixture import MIB
from memory.guest import GUEST, GuestCluster, enter_network_namespace, lack_of_mappings

PORT = 2379
LARGEST = 1_400_000
STALL_SECONDS = 4  # of slow readers
SERVED_WITHIN_SECONDS = 10


class SteadyClient(Load):
    """Puts a small value, reads it and awaits its event. Only a state at its quota excuses a refusal."""

    def __init__(self):
        super().__init__(GUEST, PORT)
        self.stop, self.longest, self.may_lack_space = threading.Event(), 0, False

    def run(self):
        watcher, revisions = PromptWatcher(self.client, b"steady/"), []
        while not self.stop.wait(0.2):
            began, key, was_excused = time.monotonic(), b"steady/%09d" % next(self.names), self.may_lack_space
            outcome = self.write("steady puts", [key], 100)
            if outcome == OK:
                revisions.append(self.acknowledged[key][0])
                self.verify(key, 100)
                watcher.expect(revisions)
            else:
                assert outcome == NO_SPACE and (was_excused or self.may_lack_space), f"the steady client got: {outcome}"
            self.longest = max(self.longest, time.monotonic() - began)
            assert self.longest < SERVED_WITHIN_SECONDS, f"the steady client waited for {self.longest:.1f} s"


class Mix:
    def __init__(self, cluster, seed):
        self.cluster, self.dice = cluster, random.Random(seed)
        self.load, self.steady = Load(GUEST, PORT, seed), SteadyClient()
        self.quota = int(cluster.metric("state_memory_limit_bytes"))
        self.size, self.peak = LARGEST, 0  # the size of the values under fill/, and the peak RSS in MiB

    def fill(self, share):
        self.load.verify(b"fill/", self.size)
        self.load.delete(b"fill/")
        self.size = self.dice.choice([size for size in (256, 2000, 32768, 200_000) if self.quota // size < 300_000])
        assert self.load.fill(b"fill/", self.size, int(self.quota * share)) == OK

    def fill_a_quarter(self):
        self.fill(1 / 4)

    def fill_to_the_quota(self):
        """Then frees enough to end the alarm, and for the keys of the other loads."""
        self.steady.may_lack_space = True
        self.fill(1 / 4)
        assert self.load.fill(b"spare/", 200_000, self.quota // 10 + 2 * LARGEST) == OK
        assert self.load.fill(b"fill/", self.size, self.quota) == NO_SPACE
        self.load.burst(40, [b"spare/burst"] * 40, MB)
        self.load.delete(b"spare/")
        wait_for(lambda: self.load.write("fill", [b"spare/resumed"], 100) == OK, lambda: "writes to resume")
        self.steady.may_lack_space = False

    def large_puts(self):
        connections, size = self.dice.choice([(8, LARGEST), (40, MB), (100, LARGEST), (200, 200_000)])
        self.load.burst(connections, [b"hot"] * (self.cluster.guest_mebibytes * MIB // size), size)
        self.load.verify(b"hot", size)

    def slow_watches(self):
        with self.load.slow_readers(self.dice.choice([20, 100]), [("Watch", dict(create_request=dict(key=b"hot", prev_kv=True)))] * 4):
            size = self.dice.choice([200_000, MB])
            for _ in range(20):
                self.load.write("watched puts", [b"hot"], size)
                time.sleep(STALL_SECONDS / 20)

    def slow_ranges(self):
        calls = [(method, dict(under(b"fill/"), limit=size // self.size)) for method in ("Range", "RangeStream") for size in (MB // 2, 3 * MB)]
        with self.load.slow_readers(self.dice.choice([10, 50]), calls * 2):
            time.sleep(STALL_SECONDS)

    def large_ranges(self):
        keys = self.load.keys(b"fill/")
        for connections, part in ((16, 40), (4, 8), (2, 1)):
            self.load.ranges(connections, keys[:1 + len(keys) // part])

    def snapshots(self):
        self.load.snapshots(3)

    def all_at_once(self):
        with ThreadPoolExecutor() as pool:
            readers = [pool.submit(action) for action in (self.snapshots, self.slow_ranges)]
            with self.load.slow_readers(20, [("Watch", dict(create_request=dict(key=b"hot")))]):
                self.large_ranges()
                self.large_puts()
            for reader in readers:
                reader.result()

    def phase(self, action):
        began = time.monotonic()
        action()
        took = time.monotonic() - began
        self.peak = max(self.peak, int(self.cluster.metric("resident_memory_peak_bytes")) // MIB)
        print(f"{action.__name__}: {took:.0f} s, state {self.cluster.metric('state_memory_bytes') / MIB:.0f} MiB, peak RSS {self.peak} MiB, "
              f"longest steady round {self.steady.longest:.1f} s", flush=True)

    def actions(self, end):
        loads = [self.large_puts, self.slow_watches, self.slow_ranges, self.large_ranges, self.snapshots, self.all_at_once]
        for number, fill in enumerate(itertools.cycle([self.fill_to_the_quota, self.fill_a_quarter])):
            for action in [fill, *self.dice.sample(loads, len(loads))]:
                if number > 0 and time.monotonic() > end:
                    return
                yield action

    def run(self, seconds):
        end = time.monotonic() + seconds
        with ThreadPoolExecutor() as pool:
            steady = pool.submit(self.steady.run)
            try:
                for action in itertools.takewhile(lambda _: not steady.done(), self.actions(end)):
                    self.phase(action)
            finally:
                self.steady.stop.set()
                steady.result()
        for kind in ("large puts", "watched puts", "large ranges", "snapshots"):
            assert self.load.counts[kind][OK] > 0, f"all {kind} were refused"

    def verify_after_crash(self):
        self.load.client.channel.close()
        self.cluster.kill("n1")
        self.cluster.boot(READY)
        with self.load.connections(1) as (self.load.client,):
            self.load.acknowledged |= self.steady.acknowledged
            for prefix, size in ((b"fill/", self.size), (b"hot", LARGEST), (b"steady/", 100)):
                self.load.verify(prefix, size)

    def report(self):
        print(f"{self.cluster.guest_mebibytes} MiB, quota {self.quota // MIB} MiB: peak RSS {self.peak} MiB")
        for kind, outcomes in sorted([("steady puts", self.steady.counts["steady puts"]), *self.load.counts.items()]):
            print(f"  {kind}: " + ", ".join(f"{count} {outcome}" for outcome, count in outcomes.most_common()))


def main(mebibytes, seconds=600, seed=1):
    harness.cluster.PATIENCE = 90
    with GuestCluster() as cluster:
        cluster.pages = {"n1": f"{GUEST}:{PORT + 2}"}
        cluster.prepare_guest(mebibytes, f"env KVD_LISTEN_HTTP={cluster.pages['n1']} KVD_HTTP_PUBLIC=true "
                                         f"{KVBUS_ETCD} --listen-client-urls http://{GUEST}:{PORT}")
        cluster.boot(READY)
        mix = Mix(cluster, seed)
        try:
            mix.run(seconds)
            mix.verify_after_crash()
        except BaseException:
            print(cluster.logs(), lack_of_mappings(mebibytes) or "")
            raise
        finally:
            mix.report()
            cluster.assert_alive()


if __name__ == "__main__":
    enter_network_namespace()
    main(*map(int, sys.argv[1:]))
