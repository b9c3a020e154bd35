"""Fills a round's log from one watch of all keys at each member."""
import threading
from itertools import groupby

from blackbox.api import ALL_KEYS

RECONNECT_SECONDS = 0.1


class Recorder:
    """Nobody compacts beyond `revision`, so a broken watch can always resume there."""

    def __init__(self, api):
        self.api, self.revision = api, api.history.base
        self.reached = dict.fromkeys(api.channels, 0)
        self._streams, self._lock, self._stopped = {}, threading.Lock(), threading.Event()

    def record(self, member):
        while True:
            with self._lock:
                if self._stopped.is_set():
                    return
                first = self.revision + 1
                stream = self._streams[member] = self.api.open_watch(member, ALL_KEYS, first)
            for reached, events in self.api.follow(stream, member, "", first):
                with self._lock:
                    for revision, kvs in groupby((event.kv for event in events), lambda kv: kv.mod_revision):
                        # A write outside the round's prefix leaves an empty revision.
                        self.api.history.log.setdefault(revision, tuple(self.api.key_value(kv) for kv in kvs if kv.key.startswith(self.api.prefix)))
                        self.revision = max(self.revision, revision)
                self.reached[member] = reached
            self._stopped.wait(RECONNECT_SECONDS)

    def stop(self):
        with self._lock:
            self._stopped.set()
            for stream in self._streams.values():
                stream.cancel()
