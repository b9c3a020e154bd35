"""Sends the bulk writes, which are too many and too large for the history, and remembers what was acknowledged. Any thread may use it."""
import random
import threading
import time
from contextlib import contextmanager

import grpc

from blackbox.history import Call
from etcd_api.grpc_client import PATHS, TYPES
from promises.observations import Period

KEPT = dict(key=b"kept/", range_end=b"kept0")  # No key in this range is ever deleted.
BYTES_PER_SECOND = 8e6  # More than a narrow link carries, and little enough for the watches of the test.
SCALE_BYTES_MAX = 12_000_000
CALL_SECONDS, RETRY_SECONDS = 12, 0.1


class Ledger:
    def __init__(self, played):
        self.played, self.revisions, self.count, self.newest = played, {}, 0, 0
        megabits = played.cluster.megabits
        # The size of a load's data: what a link carries in a second, so that a new member can copy it beside the load.
        self.scale_bytes = min(SCALE_BYTES_MAX, megabits * 125_000) if megabits else SCALE_BYTES_MAX
        self._lock, self._paced_until, self._uncompacted_bytes, self._is_easing = threading.Lock(), 0.0, 0, False

    @contextmanager
    def easing(self):
        self._is_easing = True
        yield
        self._is_easing = False

    def _bytes_per_second(self):
        """The loads ease while a member is away. Otherwise it would need minutes on a narrow link to catch up."""
        cluster = self.played.cluster
        if self._is_easing or not all(name in cluster.nodes for name in cluster.members):
            return self.scale_bytes / 8
        return BYTES_PER_SECOND

    def _begin(self, member, method, fields, timeout=CALL_SECONDS):
        request, reply = TYPES[method]
        stub = self.played.api.channels[member].unary_unary(PATHS[method][0], request.SerializeToString, reply.FromString)
        message = request(**fields)
        return stub.future(message, timeout=timeout, wait_for_ready=True), message.ByteSize()

    def write(self, member, method, requests, stopped=None):
        """Sends all requests at once, and does not repeat them. With `stopped`, paces the caller. Returns how many succeeded."""
        known, succeeded, size, begun = self.newest, 0, 0, time.monotonic()
        for fields, (future, request_bytes) in [(fields, self._begin(member, method, fields)) for fields in requests]:
            size += request_bytes
            try:
                reply = future.result()
            except grpc.RpcError as error:
                if error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED and "space exceeded" not in error.details():
                    self.played.note_refusal(member, Period(begun, time.monotonic()))
                continue
            succeeded += 1
            revision = reply.header.revision
            assert revision >= known + (method != "DeleteRange"), f"lost writes: {member} gave revision {revision} after {known} was acknowledged"
            with self._lock:
                self.newest, self.count = max(self.newest, revision), self.count + 1
                if method == "Put":
                    self.revisions[fields["key"]] = max(revision, self.revisions.get(fields["key"], 0))
        if stopped:
            self._pace(size, RETRY_SECONDS * (succeeded < len(requests)), stopped)
        return succeeded

    def _pace(self, size, seconds_min, stopped):
        """The allowance of an idle second may be used at once."""
        with self._lock:
            self._uncompacted_bytes += size
            self._paced_until = max(self._paced_until, time.monotonic() - 1) + size / self._bytes_per_second()
            is_history_large = self._uncompacted_bytes > 3 * self.scale_bytes
            if is_history_large:
                self._uncompacted_bytes = 0
        if is_history_large:
            self.compact()
        stopped.wait(max(seconds_min, self._paced_until - time.monotonic()))

    def compact(self):
        api = self.played.api
        api.send(Call("compact", at=self.played.recorder.revision), random.choice(api.members), CALL_SECONDS)

    def put(self, member, key):
        return self.write(member, "Put", [dict(key=KEPT["key"] + key.encode())]) == 1

    def missing_at(self, member, timeout=CALL_SECONDS):
        """Returns the acknowledged keys that a linearizable read lacks, or has in an older version; None if the read fails."""
        with self._lock:
            expected = dict(self.revisions)
        try:
            reply = self._begin(member, "Range", dict(KEPT, keys_only=True), timeout)[0].result()
        except grpc.RpcError:
            return None
        found = {kv.key: kv.mod_revision for kv in reply.kvs}
        return [key for key, revision in expected.items() if found.get(key, 0) < revision]
