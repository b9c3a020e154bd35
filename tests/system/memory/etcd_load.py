"""Loads that take much of a member's memory through etcd's API, with a record of what the member has acknowledged."""
import hashlib
import itertools
import random
import socket
import struct
import threading
import zlib
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

import grpc

from etcd_api.fixture import Http2, grpc_message
from etcd_api.grpc_client import MESSAGES, PATHS, TYPES, Client, failure_of
from harness.cluster import PATIENCE, wait_for

MB = 1_000_000
OK, NO_SPACE = "ok", "database space exceeded"
REFUSALS = (NO_SPACE, "too many requests", "max-reply-memory", "has been compacted", "request timed out")


def under(prefix):
    return dict(key=prefix, range_end=prefix + b"\xff")


def start(client, method, **fields):
    """Returns a future. Its result is a message, since large replies take too long to become dictionaries."""
    request, reply = TYPES[method]
    return client.channel.unary_unary(PATHS[method][0], request.SerializeToString, reply.FromString).future(
        request(**fields), timeout=3 * PATIENCE, wait_for_ready=True)


class PromptWatcher:
    """Reads the events under a prefix as they come."""

    def __init__(self, client, prefix):
        request, reply = TYPES["Watch"]
        self.call = client.channel.stream_stream(PATHS["Watch"][0], request.SerializeToString, reply.FromString)(
            iter([request(create_request=under(prefix))]))
        assert next(self.call).created
        self.revisions, self.end = [], None
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        try:
            for reply in self.call:
                self.revisions += [event.kv.mod_revision for event in reply.events]
                if reply.canceled:
                    self.end = str(reply)
        except grpc.RpcError as error:
            self.end = failure_of(error)

    def expect(self, revisions):
        wait_for(lambda: self.end or len(self.revisions) >= len(revisions), lambda: f"event {len(self.revisions) + 1} of {len(revisions)}")
        assert not self.end and self.revisions == revisions, f"the prompt watcher has {len(self.revisions)} of {len(revisions)} events: {self.end}"


class SlowReader(Http2):
    """Reads nothing. Its replies wait for the HTTP/2 window, or with `has_window` for the socket."""

    def __init__(self, connection, calls, has_window):
        self.requests = b""
        super().__init__(connection)
        if has_window:
            initial_window_size = 4
            self.send(self.SETTINGS, 0, 0, struct.pack(">HI", initial_window_size, 1 << 30))
            self.send(self.WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))
        for method, fields in calls:
            self.open(PATHS[method][0], grpc_message(TYPES[method][0](**fields).SerializeToString()), self.END_STREAM)
        connection.sendall(self.requests)
        self.input.close()

    def write(self, frame):
        self.requests += frame

    def is_disconnected(self):
        established = b"\1"
        return self.connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) != established


class Load:
    def __init__(self, host, port, seed=1):
        self.host, self.port = host, port
        self.client = Client(port, host=host)
        self.noise, self.names = random.Random(seed).randbytes(3 * MB), itertools.count()
        self.acknowledged = {}  # key: (revision, checksum)
        self.undecided = set()  # (key, checksum) of failed puts, which may have been applied
        self.counts = defaultdict(Counter)  # by kind of load and outcome

    def value(self, size):
        first = next(self.names) * 7919 % MB
        return self.noise[first:first + size]

    @contextmanager
    def connections(self, count):
        clients = [Client(self.port, host=self.host) for _ in range(count)]
        try:
            yield clients
        finally:
            for client in clients:
                client.channel.close()

    def outcome(self, kind, call):
        """Waits for the call, and counts it. Any failure but a refusal is a fault."""
        outcome = OK if call.code() == grpc.StatusCode.OK else next((text for text in REFUSALS if text in call.details()), None)
        assert outcome, f"{kind}: {failure_of(call)}"
        self.counts[kind][outcome] += 1
        return outcome

    def start_write(self, client, keys, size):
        puts = [dict(key=key, value=self.value(size)) for key in keys]
        call = start(client, "Put", **puts[0]) if len(puts) == 1 else start(client, "Txn", success=[dict(request_put=put) for put in puts])
        return call, [(put["key"], zlib.crc32(put["value"])) for put in puts]

    def finish_write(self, kind, call, checksums):
        outcome = self.outcome(kind, call)
        if outcome == OK:
            revision = call.result().header.revision
            for key, checksum in checksums:
                self.acknowledged[key] = max(self.acknowledged.get(key, ()), (revision, checksum))
        else:
            self.undecided.update(checksums)
        return outcome

    def write(self, kind, keys, size):
        return self.finish_write(kind, *self.start_write(self.client, keys, size))

    def fill(self, prefix, size, total):
        """Writes about `total` bytes of values to new keys. Returns the first refusal, or OK."""
        batch = max(1, min(128, MB // size))
        outcomes = (self.write("fill", [b"%s%09d" % (prefix, next(self.names)) for _ in range(batch)], size) for _ in range(0, total, batch * size))
        return next((outcome for outcome in outcomes if outcome != OK), OK)

    def burst(self, connections, keys, size):
        with self.connections(connections) as clients:
            for write in [self.start_write(client, [key], size) for client, key in zip(itertools.cycle(clients), keys)]:
                self.finish_write("large puts", *write)

    def keys(self, prefix):
        return sorted(key for key in self.acknowledged if key.startswith(prefix))

    def delete(self, prefix):
        self.client.DeleteRange(**under(prefix))
        for key in self.keys(prefix):
            del self.acknowledged[key]

    def check(self, keys, records):
        found = {record.key: (record.mod_revision, zlib.crc32(record.value)) for record in records}
        for key in keys:
            stored, known = found.get(key, ()), self.acknowledged[key]
            assert stored == known or (stored > known and (key, stored[1]) in self.undecided), f"lost {key}: {known} is now {stored}"
        self.counts["values verified"][OK] += len(keys)

    def verify(self, prefix, size):
        """Reads values of up to `size` in pages, which must not be refused."""
        keys, step = self.keys(prefix), max(1, MB // size)
        for page in (keys[first:first + step] for first in range(0, len(keys), step)):
            self.check(page, start(self.client, "Range", key=page[0], range_end=page[-1] + b"\0").result().kvs)

    def ranges(self, connections, keys):
        with self.connections(connections) as clients:
            for call in [start(client, "Range", key=keys[0], range_end=keys[-1] + b"\0") for client in clients]:
                if self.outcome("large ranges", call) == OK:
                    self.check(keys, call.result().kvs)

    def snapshots(self, connections):
        def download(client):
            call = client.channel.unary_stream(PATHS["Snapshot"][0], None, MESSAGES["SnapshotReply"].FromString)(b"", timeout=10 * PATIENCE)
            digest, tail = hashlib.sha256(), b""
            try:
                for piece in call:
                    tail += piece.blob
                    digest.update(tail[:-digest.digest_size])
                    tail = tail[-digest.digest_size:]
            except grpc.RpcError:
                return call
            assert digest.digest() == tail, "the snapshot does not end with its checksum"
            return call

        with self.connections(connections) as clients, ThreadPoolExecutor(connections) as pool:
            for call in pool.map(download, clients):
                self.outcome("snapshots", call)

    @contextmanager
    def slow_readers(self, connections, calls):
        with ExitStack() as stack:
            readers = [SlowReader(stack.enter_context(socket.create_connection((self.host.strip("[]"), self.port), PATIENCE)), calls, number % 2)
                       for number in range(connections)]
            yield readers
            self.counts["slow readers"].update("disconnected" if reader.is_disconnected() else "tolerated" for reader in readers)
