"""A node for growth.py, a client that speaks src/wire/PROTOCOL.md, and a probe that times puts."""
import itertools
import multiprocessing
import pathlib
import socket
import time
from collections.abc import Iterable, Iterator, Sequence
from multiprocessing.connection import Connection
from typing import Any

import msgpack  # type: ignore[import]
import zmq

from harness.cluster import Cluster

Requests = Iterable[tuple[Any, ...]]

OVERLOADED = 5
TIMEOUT_MS = 60_000
HEAD_FIELDS = 9


class Refused(Exception):
    """The code and the message of an error reply."""


class Client:
    def __init__(self, url: str, unread_max: int = 64) -> None:
        self.url = url
        self.socket = zmq.Context.instance().socket(zmq.DEALER)
        self.socket.linger = 0
        self.socket.rcvtimeo = TIMEOUT_MS
        self.socket.rcvhwm = unread_max  # or gigabytes of events would wait in this process
        self.socket.connect(url)
        self.ids = itertools.count(1 << 20)  # above those of watches
        self.unpacker = msgpack.Unpacker()

    def frames(self, requests: Requests, ids: Sequence[int] | None = None) -> Iterator[tuple[bytes, int]]:
        """Packs requests, each a type and its fields. Yields each frame with its number of requests."""
        pack = msgpack.Packer().pack
        packed = (pack((1, kind, i, TIMEOUT_MS, *rest)) for (kind, *rest), i in zip(requests, ids or self.ids))
        while batch := list(itertools.islice(packed, 250)):
            yield b"".join(batch), len(batch)

    def receive(self) -> memoryview:
        frame: Any = self.socket.recv(copy=False)
        return memoryview(frame)

    def replies(self) -> list[Any]:
        self.unpacker.feed(self.socket.recv())
        replies = list(self.unpacker)
        for reply in replies:
            if reply[3] != 0:
                raise Refused(reply[3], reply[HEAD_FIELDS])
        return replies

    def watch_replies(self) -> Iterator[tuple[int, tuple[int, int] | None, int]]:
        """Yields the id, next position and number of events of each reply in a frame. No position: overloaded."""
        frame = self.receive()
        self.unpacker.feed(frame)
        while frame:
            reader = msgpack.Unpacker(read_size=1024)
            reader.feed(frame[:1024])
            reader.read_array_header()
            _, _, request_id, code, *_ = (reader.unpack() for _ in range(HEAD_FIELDS))
            if code == 0:
                yield request_id, (reader.unpack(), reader.unpack()), reader.read_array_header()
            elif code == OVERLOADED:
                yield request_id, None, 0
            else:
                raise RuntimeError(f"a watch failed: {reader.unpack()}")
            begin = self.unpacker.tell()
            self.unpacker.skip()
            frame = frame[self.unpacker.tell() - begin:]

    def send_all(self, frames: Iterable[tuple[bytes, int]]) -> None:
        """Keeps up to 1,000 requests in flight, and waits for all replies."""
        in_flight = 0
        for frame, requests in frames:
            while in_flight + requests > 1000:
                in_flight -= len(self.replies())
            self.socket.send(frame)
            in_flight += requests
        while in_flight > 0:
            in_flight -= len(self.replies())

    def call(self, kind: int, *fields: Any) -> list[Any]:
        self.socket.send(msgpack.packb((1, kind, next(self.ids), TIMEOUT_MS, *fields)))
        return self.replies()[0]

    def ask_without_decoding(self, requests: Requests) -> None:
        """In one message. Decoding large replies would take the core that the probe needs."""
        for frame, left in self.frames(requests):
            self.socket.send(frame)
            while left > 0:
                reply = self.receive()
                self.unpacker.feed(reply)
                end = self.unpacker.tell() + len(reply)
                while self.unpacker.tell() < end:
                    self.unpacker.skip()
                    left -= 1

    def revision(self) -> int:
        return self.call(3, b"none")[7]


def idle_connection(url: str) -> socket.socket:
    """A DEALER after its handshake (ZMTP 3.0). A socket of libzmq would take two descriptors."""
    connection = socket.create_connection(("127.0.0.1", int(url.rpartition(":")[2])))
    ready = b"\x05READY\x0bSocket-Type\0\0\0\x06DEALER"
    connection.sendall((b"\xff" + bytes(8) + b"\x7f\x03\0NULL").ljust(64, b"\0"))
    connection.recv(64, socket.MSG_WAITALL)
    connection.sendall(bytes([4, len(ready)]) + ready)
    return connection


def probe(url: str, pipe: Connection) -> None:
    """Puts with pauses of 1 ms, in a process of its own, until the pipe says stop. Reports the longest."""
    client = Client(url)
    client.revision()
    pipe.send("connected")
    longest = 0.0
    while not pipe.poll(0.001):
        began = time.monotonic()
        client.call(1, 0, 0, 0, b"probe", b"v")
        longest = max(longest, time.monotonic() - began)
    pipe.send(longest)


class Node:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.url, = cluster.configure_without_keys(["n1"])
        self.start()

    def start(self) -> None:
        self.cluster.start("n1", "--log-level=error", wait=False)
        self.process = self.cluster.nodes["n1"]

    def cpu_seconds(self) -> float:
        threads = pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/schedstat")
        return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9

    def memory_mib(self, figure: str) -> float:
        """VmRSS now, or its peak VmHWM."""
        return int(pathlib.Path(f"/proc/{self.process.pid}/status").read_text().split(figure + ":")[1].split()[0]) / 1024

    def reset_peak_memory(self) -> None:
        pathlib.Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")

    def wait_until_idle(self, share: float = 0.05) -> None:
        """Until it takes at most this share of a core: a snapshot or a sweep goes on after the last reply."""
        before, latest = -1.0, time.monotonic() + 10
        while (now := self.cpu_seconds()) - before > 0.1 * share and time.monotonic() < latest:
            before = now
            time.sleep(0.1)

    def start_probe(self) -> None:
        processes = multiprocessing.get_context("spawn")
        self.pipe, other_end = processes.Pipe()
        processes.Process(target=probe, args=(self.url, other_end), daemon=True).start()
        other_end.close()
        self.pipe.recv()

    def stop_probe(self) -> float:
        self.pipe.send("stop")
        return self.pipe.recv()
