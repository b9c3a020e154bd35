"""Many puts in flight at one member, through etcd's API, while a test does something else."""
import itertools
import math
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor, wait

from harness.cluster import PATIENCE

RETRIABLE = ("UNAVAILABLE", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED: etcdserver: too many requests")
RETRY_SECONDS = 0.1
_writers = itertools.count()


class BulkWriter:
    """Repeats each put until it is acknowledged. Any error but an outage or an overload fails the test.

    The puts end after `count`, overwrite `keys` keys in turn, and start on a schedule of `rate` a second. None has a limit by default."""

    def __init__(self, case, member, in_flight=30, value_bytes=100_000, count=math.inf, keys=None, rate=math.inf):
        self.acknowledged = []  # keys
        self.began = time.monotonic()
        self._client, self._value = case.client(member), os.urandom(value_bytes)
        self._client.wait_for_ready = False  # A put at a dead member must not delay stop().
        self._prefix = b"bulk/%d/" % next(_writers)  # No earlier writer's key can hide a lost one.
        self._count, self._keys, self._rate = count, keys, rate
        self._numbers, self._stopping = itertools.count(), threading.Event()
        pool = case.enterContext(ThreadPoolExecutor(in_flight))
        case.addCleanup(self._stopping.set)
        self._tasks = [pool.submit(self._run) for _ in range(in_flight)]

    def wait(self):
        """Returns the acknowledged keys once all puts have ended. Fails if none is acknowledged for a long time."""
        for task in self._tasks:
            known = -1
            while not task.done():
                assert len(self.acknowledged) > known, f"waited in vain for more than {known} acknowledged puts"
                known = len(self.acknowledged)
                wait([task], PATIENCE)
            task.result()
        self._client.channel.close()  # A stopping member would wait for the idle connection.
        return self.acknowledged

    def stop(self):
        self._stopping.set()
        return self.wait()

    def _run(self):
        while (number := next(self._numbers)) < self._count:
            if self._stopping.wait(max(0, self.began + number / self._rate - time.monotonic())):
                return
            self._put(self._prefix + b"%07d" % (number % self._keys if self._keys else number))

    def _put(self, key):
        while isinstance(reply := self._client.attempt("Put", key=key, value=self._value), str):
            assert reply.startswith(RETRIABLE), reply
            if self._stopping.wait(RETRY_SECONDS):
                return
        self.acknowledged.append(key)
