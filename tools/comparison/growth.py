#!/usr/bin/python3
"""Measures large requests at a size N and at 10 N, and how long another client's put waits beside them.

Each measurement starts a node of its own, with keys of 16 bytes and values of 64. It prints the elapsed time,
the node's CPU time and added memory, and the longest put. The elapsed time includes this script's own work. The
other figures include the node's work after its last reply. The row "idle" shows what the other client's puts take
anyway. Needs python3-zmq and python3-msgpack.
"""
import argparse
import os
import resource
import signal
import statistics
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import steal
from balloon import Balloon
from growth_node import Client, Node, Refused, Requests, idle_connection
from harness.cluster import Cluster

PUT, REMOVE, RANGE, TXN, GRANT, REVOKE, COMPACT, WATCH = 1, 2, 3, 8, 9, 10, 12, 15
NO_SESSION = (0, 0, 0)
ALL = (b"k", b"l")
COUNT_ONLY, DESCENDING, BY_MOD_REVISION, BY_VALUE = 4, 2, 3, 4
VALUE = b"v" * 64
RESTART = "restart"  # a row yields this to have the node's next start measured

Steps = Iterator[Any]
Work = Callable[[Client, int], Steps]
Figures = tuple[float, float, float, float | None]
ROWS: list[tuple[str, int, str, Work]] = []


def row(name: str, size: int, text: str) -> Callable[[Work], None]:
    """Registers a generator: it prepares the node, yields, and then does the work that is measured."""
    return lambda steps: ROWS.append((name, size, text, steps))


def key(number: int) -> bytes:
    return b"k%015d" % number


def puts(numbers: Iterable[int], lease: int = 0, ttl_ms: int = 0) -> Requests:
    return ((PUT, *NO_SESSION, key(number), VALUE, 0, lease, ttl_ms) for number in numbers)


def fill(client: Client, keys: int, lease: int = 0, ttl_ms: int = 0) -> None:
    client.send_all(client.frames(puts(range(keys), lease, ttl_ms)))


def txn(client: Client, compares: list[Any], reads: list[Any]) -> None:
    """The put sends the transaction through the log."""
    client.call(TXN, *NO_SESSION, compares, [*reads, [PUT, b"txn", VALUE]], [])


class Watches:
    """Watches on one connection, each asked again from the position of its last reply."""

    def __init__(self, client: Client, ranges: list[tuple[bytes, bytes]], first: int | None = None) -> None:
        self.client = Client(client.url)
        self.ranges = ranges
        self.answered: list[int] = []
        self.positions = [(first or client.revision() + 1, 0)] * len(ranges)
        self.ask(range(len(ranges)))
        if first is None:
            self.client.revision()  # answered after the node has read the watches

    def ask(self, ids: Sequence[int]) -> None:
        for frame, _ in self.client.frames(((WATCH, *self.ranges[i], *self.positions[i]) for i in ids), ids):
            self.client.socket.send(frame)

    def receive(self) -> int:
        """The number of events in the next frame. They are not decoded."""
        events = 0
        for i, position, count in self.client.watch_replies():
            self.positions[i] = position or self.positions[i]
            self.answered.append(i)
            events += count
        if not self.client.socket.poll(0):  # the node refuses a client that leaves much unread
            self.ask(self.answered)
            self.answered = []
        return events

    def expect(self, events: int) -> None:
        while events > 0:
            events -= self.receive()
        assert events == 0, "too many events"


@row("idle", 100, "nothing, for N ms")
def _(client: Client, n: int) -> Steps:
    yield
    time.sleep(n / 1000)


@row("watch-past", 1_000, "N watches come back, 100,000 revisions behind")
def _(client: Client, n: int) -> Steps:
    client.send_all(client.frames(puts(i % 50_000 for i in range(100_000))))
    yield
    Watches(client, [(key(49_999 - i), b"") for i in range(n)], first=2).expect(2 * n)


@row("export", 100_000, "N keys of a past revision, in pages of 1,000")
def _(client: Client, n: int) -> Steps:
    fill(client, n)
    revision = client.revision()
    fill(client, 1)
    yield
    for first in range(0, n, 1000):
        client.call(RANGE, key(first), ALL[1], 1000, 0, revision)


@row("puts", 10_000, "N puts, nothing watched")
def _(client: Client, n: int) -> Steps:
    frames = list(client.frames(puts(i * 7919 % n for i in range(n))))
    yield
    client.send_all(frames)


@row("watch-ranges", 1_000, "100,000 puts between N watched ranges")
def _(client: Client, n: int) -> Steps:
    watches = Watches(client, [(key(i) + b"a", key(i) + b"x") for i in range(0, 100_000, 100_000 // n)])
    frames = list(client.frames(puts(i * 7919 % 100_000 for i in range(100_000))))
    yield
    client.send_all(frames)
    assert not watches.client.socket.poll(0), "a watch has ended"


@row("txn-reads", 100_000, "ten counts and ten sorted reads of N keys")
def _(client: Client, n: int) -> Steps:
    fill(client, n)
    yield
    txn(client, [], [[RANGE, *ALL, 0, COUNT_ONLY], [RANGE, *ALL, 1, 0, 0, DESCENDING, BY_MOD_REVISION]] * 10)


@row("txn-compares", 100_000, "ten comparisons of N mod revisions")
def _(client: Client, n: int) -> Steps:
    fill(client, n)
    yield
    txn(client, [[*ALL, 2, 1, 0]] * 10, [])


@row("txn-values", 100_000, "one comparison of N values")
def _(client: Client, n: int) -> Steps:
    fill(client, n)
    yield
    txn(client, [[*ALL, 3, 0, VALUE]], [])


@row("txn-large-reads", 10_000, "100 reads of N keys, too large")
def _(client: Client, n: int) -> Steps:
    fill(client, n)
    yield
    txn(client, [], [[RANGE, *ALL]] * 100)


@row("txn-large-read", 100_000, "one read of N keys, too large")
def _(client: Client, n: int) -> Steps:
    fill(client, n)
    yield
    txn(client, [], [[RANGE, *ALL]])


def delete_under(client: Client, keys: int, ranges: list[tuple[bytes, bytes]], events: int) -> Steps:
    fill(client, keys)
    watches = Watches(client, ranges)
    yield
    client.call(REMOVE, *NO_SESSION, *ALL)
    watches.expect(events)


@row("watch-delete", 1_000, "delete of 10,000 keys, to N watches of all")
def _(client: Client, n: int) -> Steps:
    return delete_under(client, 10_000, [ALL] * n, 10_000 * n)


@row("watch-delete-keys", 1_000, "the same, to N watches of one key each")
def _(client: Client, n: int) -> Steps:
    return delete_under(client, 10_000, [(key(i), b"") for i in range(n)], n)


@row("watch-delete-ranges", 1_000, "delete of 1,000 keys, to N different ranges")
def _(client: Client, n: int) -> Steps:
    return delete_under(client, 1_000, [(b"k", b"l%d" % i) for i in range(n)], 1_000 * n)


@row("watch-value", 1_000, "a value of 100 KiB, to N watches")
def _(client: Client, n: int) -> Steps:
    watches = Watches(client, [ALL] * n)
    yield
    client.call(PUT, *NO_SESSION, key(0), b"v" * (100 << 10))
    watches.expect(n)


@row("watch-fan-out", 10, "20,000 puts, 50 at a time, to N watches")
def _(client: Client, n: int) -> Steps:
    watches = Watches(client, [ALL] * n)
    yield
    for _ in range(400):
        fill(client, 50)
        watches.expect(50 * n)


@row("delete", 100_000, "delete of a prefix of N keys")
def _(client: Client, n: int) -> Steps:
    fill(client, n)
    yield
    client.call(REMOVE, *NO_SESSION, *ALL)


@row("revoke", 100_000, "revoking a lease with N keys")
def _(client: Client, n: int) -> Steps:
    client.call(GRANT, *NO_SESSION, 1, 600_000)
    fill(client, n, lease=1)
    yield
    client.call(REVOKE, *NO_SESSION, 1)


@row("delete-ttl", 100_000, "delete of N keys with a time to live")
def _(client: Client, n: int) -> Steps:
    fill(client, n, ttl_ms=600_000)
    yield
    client.call(REMOVE, *NO_SESSION, *ALL)


@row("delete-watched", 100_000, "delete of N keys, to one watch")
def _(client: Client, n: int) -> Steps:
    return delete_under(client, n, [ALL], n)


@row("expire", 10_000, "N keys are put, and expire a second later")
def _(client: Client, n: int) -> Steps:
    yield
    fill(client, n, ttl_ms=1000)
    while client.call(RANGE, *ALL, 1)[-1]:
        time.sleep(0.02)


@row("compact", 50_000, "compaction of N revisions")
def _(client: Client, n: int) -> Steps:
    client.send_all(client.frames(puts(i % 1000 for i in range(n))))
    yield
    client.call(COMPACT, *NO_SESSION, client.revision())


@row("read", 10_000, "one answer of N keys")
def _(client: Client, n: int) -> Steps:
    fill(client, n)
    yield
    client.ask_without_decoding([(RANGE, *ALL)])


@row("read-sorted", 10_000, "the same, sorted by value")
def _(client: Client, n: int) -> Steps:
    client.send_all(client.frames((PUT, *NO_SESSION, key(i), b"%064d" % (i * 7919 % n)) for i in range(n)))
    yield
    client.ask_without_decoding([(RANGE, *ALL, 0, 0, 0, DESCENDING, BY_VALUE)])


@row("read-past", 100_000, "the ten greatest of N values of the past")
def _(client: Client, n: int) -> Steps:
    fill(client, n)
    revision = client.revision()
    client.send_all(client.frames(puts(range(0, n, 100))))
    yield
    client.call(RANGE, *ALL, 10, 0, revision, DESCENDING, BY_VALUE)


def put_mebibytes(client: Client, count: int) -> None:
    for number in range(count):
        client.call(PUT, *NO_SESSION, key(number), b"v" * (1 << 20))


@row("large-puts", 30, "N puts of 1 MiB")
def _(client: Client, n: int) -> Steps:
    yield
    put_mebibytes(client, n)


@row("answers", 10, "N answers of 9 MiB, asked for in one message")
def _(client: Client, n: int) -> Steps:
    put_mebibytes(client, 9)
    yield
    client.ask_without_decoding([(RANGE, *ALL)] * n)


@row("answers-unread", 10, "the same, never read")
def _(client: Client, n: int) -> Steps:
    put_mebibytes(client, 9)
    deaf = Client(client.url, unread_max=1)
    yield
    deaf.socket.send(next(deaf.frames([(RANGE, *ALL)] * n))[0])
    deaf.socket.poll()
    client.call(RANGE, b"x", b"y")  # waits behind those


@row("sessions", 10_000, "N new clients write once")
def _(client: Client, n: int) -> Steps:
    frames = list(client.frames((PUT, 1 + i, 1, 1, key(0), VALUE) for i in range(n)))
    yield
    client.send_all(frames)


@row("connections", 1_000, "N connections come, and leave together")
def _(client: Client, n: int) -> Steps:
    client.revision()
    yield
    for connection in [idle_connection(client.url) for _ in range(n)]:
        connection.close()


@row("restart", 10, "a start after N sorted reads of a million keys in the log")
def _(client: Client, n: int) -> Steps:
    fill(client, 1_000_000)
    for _ in range(n):
        txn(client, [], [[RANGE, *ALL, 1, 0, 0, DESCENDING, BY_MOD_REVISION]])
    yield RESTART


@row("key-past", 80_000, "100 reads of a key as it was N writes ago")
def _(client: Client, n: int) -> Steps:
    client.send_all(client.frames(puts([0] * n)))
    yield
    client.send_all(client.frames([(RANGE, key(0), b"", 0, 0, 2)] * 100))


def measure_start(node: Node) -> Figures:
    node.cluster.kill("n1")
    began = time.monotonic()
    node.start()
    Client(node.url).revision()
    return (time.monotonic() - began) * 1e3, node.cpu_seconds() * 1e3, node.memory_mib("VmHWM"), None


def measure(kvd: str, balloon: Balloon, steps: Work, size: int, is_refused: bool) -> Figures:
    os.sync()  # what a build has left to write back would hold up the node's syncs for 100 ms
    with Cluster() as cluster, ExitStack() as cleanup:
        cluster.kvd = Path(kvd).resolve()
        node = Node(cluster)
        cleanup.callback(lambda: balloon.note_freed(node.memory_mib("VmHWM") if node.process.poll() is None else 0))
        work = steps(Client(node.url), size)
        if next(work) == RESTART:
            return measure_start(node)
        node.wait_until_idle()
        balloon.wait_until_quiet()
        node.start_probe()
        node.reset_peak_memory()
        began, cpu_before, memory_before = time.monotonic(), node.cpu_seconds(), node.memory_mib("VmRSS")
        try:
            next(work, None)
        except Refused:
            if not is_refused:
                raise
        elapsed = time.monotonic() - began
        node.wait_until_idle(share=0.4)  # the probe's puts take less
        figures = (elapsed * 1e3, (node.cpu_seconds() - cpu_before) * 1e3,
                   max(0, node.memory_mib("VmHWM") - memory_before), node.stop_probe() * 1e3)
    return figures


def medians(runs: Iterable[Figures]) -> list[str]:
    return ["-" if None in figures else f"{statistics.median(figures):,.{decimals}f}"
            for figures, decimals in zip(zip(*runs), (0, 0, 0, 1))]


def main() -> None:
    names = [name for name, *_ in ROWS]
    parser = argparse.ArgumentParser(description=__doc__, epilog="rows: " + ", ".join(names))
    parser.add_argument("kvd", help="the path of the kvd to measure")
    parser.add_argument("words", nargs="*", help="only the rows whose name contains one of these")
    parser.add_argument("--rounds", type=int, default=1, help="print the medians of so many runs (default: 1)")
    arguments = parser.parse_intermixed_args()
    if arguments.rounds < 1:
        parser.error("--rounds is at least 1")
    if not os.path.isfile(arguments.kvd) or not os.access(arguments.kvd, os.X_OK):
        parser.error(f"{arguments.kvd} is no program; give the path of a kvd, such as build/bin/kvd")
    for word in arguments.words:
        if not any(word in name for name in names):
            parser.error(f"no row has '{word}' in its name; the rows are {', '.join(names)}")
    for ending in (signal.SIGINT, signal.SIGTERM):
        signal.signal(ending, lambda number, _: sys.exit(128 + number))  # unwinds, so that the node's data goes
    _, descriptors_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors_max, descriptors_max))
    balloon = Balloon()
    ticks = steal.cpu_ticks()
    print("| row | work | N | ms at N / 10 N | node's CPU, ms | more memory, MiB | longest other put, ms |")
    print("|---" * 7 + "|")
    for name, size, text, steps in ROWS:
        if any(word in name for word in arguments.words or [""]):
            print(f"| {name} | {text} | {size:,} | ", end="", flush=True)
            figures = zip(*(medians(measure(arguments.kvd, balloon, steps, n, is_refused="too large" in text)
                                    for _ in range(arguments.rounds)) for n in (size, 10 * size)))
            print(" | ".join(" / ".join(pair) for pair in figures), "|", flush=True)
    print("\n" + steal.report(ticks, steal.cpu_ticks()))


if __name__ == "__main__":
    main()
