"""python3 -m memory.enforced_limit MIB [SECONDS [SEED]]: a seeded mix of loads on a node whose kernel has only MIB of memory.

Fails on an OOM kill, a lost write, or writes that do not resume within 5 s after a delete."""
import itertools
import random
import sys
import time
import zlib

import harness.cluster
from memory.fixture import MIB
from memory.guest import GuestCluster, enter_network_namespace, lack_of_mappings
from memory.native import NO_SPACE, OK, PUT, RANGE, REMOVE, TXN, WATCH, Native, prefix_range, slow_readers

SIZES = [10, 256, 2000, 6000, 32768, 200_000, 1_400_000]
PHASE_SECONDS = 6


def for_a_while(requests):
    end = time.monotonic() + PHASE_SECONDS
    return itertools.takewhile(lambda _: time.monotonic() < end, requests)


class Mix:
    def __init__(self, cluster, seed):
        self.cluster, self.dice = cluster, random.Random(seed)
        self.client = Native(cluster.urls["n1"])
        self.limit = int(cluster.metric("state_memory_limit_bytes"))
        self.noise = self.dice.randbytes(2 * max(SIZES))
        self.acknowledged = {}  # key: (revision, checksum); the key of a rejected write may have either value
        self.names = itertools.count()
        self.resumes, self.peak, self.verified = [], 0, 0

    def value(self, size):
        start = next(self.names) * 7919 % max(SIZES)
        return self.noise[start:start + size - start % (size // 4)]

    def write(self, requests):
        """Stops at the memory limit."""
        rejected = []
        for request, code, reply in self.client.pipeline(itertools.takewhile(lambda _: not rejected, requests)):
            assert code in (OK, NO_SPACE), reply
            for _, key, value in request[2] if request[0] == TXN else [request]:
                if code == NO_SPACE:
                    assert "--memory-" in reply[0], reply
                    rejected.append(key)
                elif reply[0] > self.acknowledged.get(key, (0,))[0]:
                    self.acknowledged[key] = reply[0], zlib.crc32(value)
        for key in rejected:
            self.acknowledged.pop(key, None)

    def verify(self, prefix):
        keys = [key for key in self.acknowledged if key.startswith(prefix)]
        for (_, key, *_), code, reply in self.client.pipeline(((RANGE, key, b"", 0, 0) for key in keys), calls=16 if len(keys) < self.limit // 100_000 else 256):
            assert code == OK and [(record[3], zlib.crc32(record[1])) for record in reply[2]] == [self.acknowledged[key]], f"lost {key}"
        self.verified += len(keys)

    def delete(self, prefix):
        assert self.client.call(REMOVE, *prefix_range(prefix))[0] == OK
        self.acknowledged = {key: known for key, known in self.acknowledged.items() if not key.startswith(prefix)}

    def changing_sizes(self):
        size = self.dice.choice(SIZES[2:])
        keys = [b"sizes/%d" % number for number in range(min(20_000, max(2, self.limit // 10 // size)))]
        sizes = [each for each in SIZES if each <= size]
        dice = random.Random(self.dice.random())
        self.write(for_a_while((PUT, key, self.value(dice.choice(sizes))) for key in itertools.cycle(keys)))
        self.verify(b"sizes/")
        self.delete(b"sizes/")

    def transactions(self):
        self.write(for_a_while((TXN, [], [[PUT, b"txn/%d/%d" % (group, number), self.value(256)] for number in range(128)])
                               for group in itertools.cycle(range(10))))

    def overwrites(self):
        size = self.dice.choice(SIZES[1:-1])
        keys = min(20_000, self.limit // 10 // size)
        done = self.cluster.attempt(f"kvbench put --endpoints $KVCTL_ENDPOINTS --prefix hot/ --keys {keys} --value-size {size} "
                                    f"--clients {min(512, 4 * MIB // size)} --warmup 0 --seconds {PHASE_SECONDS}")
        assert Native(self.cluster.urls["n2"]).call(REMOVE, *prefix_range(b"hot/"))[1][1] > 0, done

    def slow_readers(self):
        self.write([(PUT, b"slow/large", self.value(SIZES[-1]))])
        revision = self.client.call(REMOVE, b"none")[1][0]
        requests = [(RANGE, b"slow/large"), (RANGE, *prefix_range(b"fill/"), 100), (WATCH, *prefix_range(b"slow/"), revision + 1)] * 5
        with slow_readers(self.client.url, 8, requests):
            self.write(for_a_while((PUT, b"slow/changing", self.value(200_000)) for _ in itertools.count()))

    def backup(self):
        saving = self.cluster.background("backup", f"kvctl --endpoints {self.client.url} snapshot save backup.kvb")
        self.transactions()
        assert saving.wait(600) == 0, self.cluster.log("backup")
        (self.cluster.dir / "backup.kvb").unlink()

    def follower_returns(self):
        self.cluster.kill("n1")
        self.cluster.eventually("kvctl put leader yes")
        self.overwrites()
        self.cluster.boot()

    def fill_to_the_limit(self):
        """Then deletes a part of the data, so that the other phases run on a node that is half to two thirds full."""
        size = self.dice.choice([size for size in SIZES if self.limit // size < 300_000])
        self.write((PUT, b"fill/%d/%d" % (number % 3, next(self.names)), self.value(size)) for number in itertools.count())
        self.cluster.wait_for_guest()
        thirds = [b"fill/%d/" % third for third in range(3)]
        prefix = thirds[len(self.resumes) % 3]
        self.verify(prefix)
        began = time.monotonic()
        self.delete(prefix)
        while self.client.call(PUT, b"resumed", b"yes")[0] != OK and time.monotonic() < began + 60:
            time.sleep(0.02)
        self.resumes.append(time.monotonic() - began)
        assert self.resumes[-1] < 5, f"writes resumed after {self.resumes[-1]:.1f} s"

    def phase(self, action, leader):
        began = time.monotonic()
        self.cluster.eventually(f"kvctl move-leader {leader}")
        action()
        self.cluster.wait_for_guest()
        self.write([(PUT, b"ledger/%d" % next(self.names), self.value(100)) for _ in range(20)])
        self.peak = max(self.peak, int(self.cluster.metric("resident_memory_peak_bytes")) // MIB)
        print(f"{action.__name__} under {leader}: {time.monotonic() - began:.0f} s, "
              f"state {self.cluster.metric('state_memory_bytes') / MIB:.0f} MiB, peak RSS {self.peak} MiB", flush=True)

    def run(self, seconds):
        end = time.monotonic() + seconds
        others = [self.changing_sizes, self.transactions, self.overwrites, self.slow_readers, self.backup, self.follower_returns]
        for number, leader in enumerate(itertools.cycle(["n1", "n2"])):
            for action in [self.fill_to_the_limit, *self.dice.sample(others, len(others))]:
                if number > 0 and time.monotonic() > end:
                    return self.verify(b"")
                self.phase(action, leader)


def main(mebibytes, seconds=600, seed=1):
    if advice := lack_of_mappings(mebibytes):
        sys.exit(advice)
    harness.cluster.PATIENCE = 90
    with GuestCluster() as cluster:
        cluster.begin_with_guest(mebibytes)
        cluster.wait_for_guest()
        mix = Mix(cluster, seed)
        try:
            mix.run(seconds)
        except BaseException:
            print(cluster.logs())
            raise
        finally:
            cluster.assert_alive()
        assert not any("CORRUPT" in cluster.log(node) for node in cluster.urls)
        print(f"{mebibytes} MiB, memory-limit {mix.limit // MIB}: peak RSS {mix.peak} MiB, {mix.verified} values verified, "
              f"{cluster.log('n1').count('has installed')} snapshots installed, "
              f"writes resumed within {max(mix.resumes):.2f} s in {len(mix.resumes)} fills")


if __name__ == "__main__":
    enter_network_namespace()
    main(*map(int, sys.argv[1:]))
