"""A pipelining client of the native protocol, which retries within its session."""
import contextlib
import itertools
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import msgpack
import zmq

PUT, REMOVE, RANGE, TXN, WATCH = 1, 2, 3, 8, 15
OK, NO_SPACE = 0, 9
RETRIED = {6, 7, 8, 5}  # unavailable, timeout, outcome_unknown, overloaded
CONTEXT = zmq.Context()


def prefix_range(prefix):
    return prefix, prefix[:-1] + bytes([prefix[-1] + 1])


def dealer(url, **options):
    socket = CONTEXT.socket(zmq.DEALER)
    for name, value in {"linger": 0, "sndhwm": 0, **options}.items():
        setattr(socket, name, value)
    socket.connect(url)
    return socket


class Native:
    def __init__(self, url):
        self.url = url
        self.session = random.SystemRandom().randrange(1, 2**63)
        self.sequences = itertools.count(1)

    def pipeline(self, requests, window=4 << 20, calls=1024):
        """Yields (request, code, fields of the reply) for each (type, *fields), in any order."""
        requests, pending, due, in_flight = iter(requests), {}, {}, 0
        with dealer(self.url) as socket:
            unsent = bytearray()

            def flush():
                if unsent:
                    socket.send(bytes(unsent))
                    unsent.clear()

            def send(number):
                kind, *fields = pending[number][0]
                session = [] if kind == RANGE else [self.session, number, next(iter(pending))]
                frame = msgpack.packb([1, kind, number, 5000, *session, *fields])
                unsent.extend(frame)
                if len(unsent) > 16 << 10:
                    flush()
                due[number] = time.monotonic() + 6
                return len(frame)

            progress = checked = time.monotonic()
            while True:
                while in_flight < window and len(pending) < calls and (request := next(requests, None)):
                    number = next(self.sequences)
                    pending[number] = [request, 0]
                    pending[number][1] = send(number)
                    in_flight += pending[number][1]
                if not pending:
                    return
                flush()
                replies = msgpack.Unpacker()
                replies.feed(socket.recv() if socket.poll(20) else b"")
                for _, _, number, code, *rest in replies:
                    if number in pending and code in RETRIED:
                        due[number] = time.monotonic() + 0.05
                    elif number in pending:
                        request, size = pending.pop(number)
                        del due[number]
                        in_flight -= size
                        yield request, code, rest[5:]
                        progress = time.monotonic()
                if time.monotonic() > checked + 0.02:
                    checked = time.monotonic()
                    assert checked < progress + 60, f"{self.url} has completed no request for a minute"
                    for number in [number for number, at in due.items() if at <= checked]:
                        send(number)

    def call(self, *request):
        [(_, code, fields)] = self.pipeline([request])
        return code, fields

    def write(self, requests):
        for _, code, fields in self.pipeline(requests):
            assert code == OK, fields


@contextlib.contextmanager
def slow_readers(url, count, requests):
    """Clients that repeat the requests, and read nothing. The replies to one round would fit into socket buffers."""
    frame = b"".join(msgpack.packb([1, kind, number, 5000, *fields]) for number, (kind, *fields) in enumerate(requests, 1))
    done = threading.Event()

    def ask():
        with dealer(url, rcvhwm=1, rcvbuf=4096) as socket:
            while not done.wait(0.2):
                socket.send(frame)

    with ThreadPoolExecutor(count) as pool:
        readers = [pool.submit(ask) for _ in range(count)]
        try:
            yield
        finally:
            done.set()
    for reader in readers:
        reader.result()
