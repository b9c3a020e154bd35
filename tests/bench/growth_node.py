"""A node for growth.py, a client that speaks src/wire/PROTOCOL.md, and a probe that times puts."""
import itertools
import multiprocessing
import os
import pathlib
import socket
import subprocess
import tempfile
import time

import msgpack
import zmq

OVERLOADED = 5
TIMEOUT_MS = 60_000
HEAD_FIELDS = 9


class Refused(Exception):
    """The code and the message of an error reply."""


class Client:
    def __init__(self, url, unread_max=64):
        self.url = url
        self.socket = zmq.Context.instance().socket(zmq.DEALER)
        self.socket.linger = 0
        self.socket.rcvtimeo = TIMEOUT_MS
        self.socket.rcvhwm = unread_max  # or gigabytes of events would wait in this process
        self.socket.connect(url)
        self.ids = itertools.count(1 << 20)  # above those of watches
        self.unpacker = msgpack.Unpacker()

    def frames(self, requests, ids=None):
        """Packs requests, each a type and its fields. Yields each frame with its number of requests."""
        pack = msgpack.Packer().pack
        packed = (pack((1, kind, i, TIMEOUT_MS, *rest)) for (kind, *rest), i in zip(requests, ids or self.ids))
        while batch := list(itertools.islice(packed, 250)):
            yield b"".join(batch), len(batch)

    def replies(self):
        self.unpacker.feed(self.socket.recv())
        replies = list(self.unpacker)
        for reply in replies:
            if reply[3] != 0:
                raise Refused(reply[3], reply[HEAD_FIELDS])
        return replies

    def watch_replies(self):
        """Yields the id, next position and number of events of each reply in a frame. No position: overloaded."""
        frame = memoryview(self.socket.recv(copy=False))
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

    def send_all(self, frames):
        """Keeps up to 1,000 requests in flight, and waits for all replies."""
        in_flight = 0
        for frame, requests in frames:
            while in_flight + requests > 1000:
                in_flight -= len(self.replies())
            self.socket.send(frame)
            in_flight += requests
        while in_flight > 0:
            in_flight -= len(self.replies())

    def call(self, kind, *fields):
        self.socket.send(msgpack.packb((1, kind, next(self.ids), TIMEOUT_MS, *fields)))
        return self.replies()[0]

    def ask_without_decoding(self, requests):
        """In one message. Decoding large replies would take the core that the probe needs."""
        for frame, left in self.frames(requests):
            self.socket.send(frame)
            while left > 0:
                reply = self.socket.recv(copy=False)
                self.unpacker.feed(reply)
                end = self.unpacker.tell() + len(reply)
                while self.unpacker.tell() < end:
                    self.unpacker.skip()
                    left -= 1

    def revision(self):
        return self.call(3, b"none")[7]


def idle_connection(url):
    """A DEALER after its handshake (ZMTP 3.0). A socket of libzmq would take two descriptors."""
    connection = socket.create_connection(("127.0.0.1", int(url.rpartition(":")[2])))
    ready = b"\x05READY\x0bSocket-Type\0\0\0\x06DEALER"
    connection.sendall((b"\xff" + bytes(8) + b"\x7f\x03\0NULL").ljust(64, b"\0"))
    connection.recv(64, socket.MSG_WAITALL)
    connection.sendall(bytes([4, len(ready)]) + ready)
    return connection


def probe(url, pipe):
    """Puts with pauses of 1 ms, in a process of its own, until the pipe says stop. Reports the longest."""
    client = Client(url)
    client.revision()
    pipe.send("connected")
    longest = 0
    while not pipe.poll(0.001):
        began = time.monotonic()
        client.call(1, 0, 0, 0, b"probe", b"v")
        longest = max(longest, time.monotonic() - began)
    pipe.send(longest)


def free_urls():
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as other:
        return [f"tcp://127.0.0.1:{each.getsockname()[1]}" for each in (one, other)]


class Node:
    def __init__(self, kvd, balloon):
        self.balloon = balloon
        self.directory = tempfile.TemporaryDirectory(prefix="kvbus-growth-")
        self.url, peer_url = free_urls()
        self.command = ["setpriv", "--pdeathsig=KILL", kvd, "--data-dir", self.directory.name, "--log-level", "error",
                        "--listen-client", self.url, "--listen-peer", peer_url]
        self.start()

    def start(self):
        """Without this shell's settings, which may name a real cluster."""
        environment = {name: value for name, value in os.environ.items() if not name.startswith("KVD_")}
        self.process = subprocess.Popen(self.command, env=environment)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.balloon.note_freed(self.memory_mib("VmHWM"))
        self.kill()
        self.directory.cleanup()

    def cpu_seconds(self):
        threads = pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/schedstat")
        return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9

    def memory_mib(self, figure):
        """VmRSS now, or its peak VmHWM."""
        return int(pathlib.Path(f"/proc/{self.process.pid}/status").read_text().split(figure + ":")[1].split()[0]) / 1024

    def reset_peak_memory(self):
        pathlib.Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")

    def wait_until_idle(self, share=0.05):
        """Until it takes at most this share of a core: a snapshot or a sweep goes on after the last reply."""
        before, latest = -1, time.monotonic() + 10
        while (now := self.cpu_seconds()) - before > 0.1 * share and time.monotonic() < latest:
            before = now
            time.sleep(0.1)

    def start_probe(self):
        processes = multiprocessing.get_context("spawn")
        self.pipe, other_end = processes.Pipe()
        processes.Process(target=probe, args=(self.url, other_end), daemon=True).start()
        other_end.close()
        self.pipe.recv()

    def stop_probe(self):
        self.pipe.send("stop")
        return self.pipe.recv()
