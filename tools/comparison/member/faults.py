"""The rows in which a leader or a disk fails. Their calls are few and may fail, so Python makes them, through etcd's JSON API."""
import json
import os
import signal
import time
from base64 import b64encode
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from random import Random
from statistics import median
from threading import Event, Thread

from clusters import CALL_TIMEOUT_SECONDS, NAMES, NODES, Failure, Run
from harness.cluster import wait_for
from harness.processes import has_ended
from member.cluster import Members

FAILOVERS = "failovers"
PROBE_PERIOD_SECONDS = 0.02
SETTLE_SECONDS = 2
WRITERS, READERS = 20, 3
READ_PERIOD_SECONDS = 0.1
STALLS_AT = (2 / 15, 8 / 15)  # as shares of the window


def connect(side: Members, node: int) -> closing[HTTPConnection]:
    return closing(HTTPConnection(side.clients[node % NODES], timeout=CALL_TIMEOUT_SECONDS))


def call(connection: HTTPConnection, key: str, value_bytes: int) -> bool:
    """Makes a put, or without a value a linearizable get. Returns whether it succeeded."""
    fields = {"key": key.encode(), "value": os.urandom(value_bytes)}
    body = json.dumps({name: b64encode(field).decode() for name, field in fields.items() if field})
    try:
        connection.request("POST", "/v3/kv/put" if value_bytes else "/v3/kv/range", body)
        reply = connection.getresponse()
        reply.read()
        return reply.status == 200
    except (OSError, HTTPException):
        connection.close()  # The next call reconnects.
        return False


def wait_for_write(side: Members, node: int) -> None:
    """The puts overlap, because one that was forwarded to the failed leader may hang until its timeout."""
    written = Event()

    def probe() -> None:
        with connect(side, node) as connection:
            if call(connection, "probe", 1):
                written.set()

    for _ in range(int(CALL_TIMEOUT_SECONDS / PROBE_PERIOD_SECONDS)):
        Thread(target=probe, daemon=True).start()
        if written.wait(PROBE_PERIOD_SECONDS):
            return
    raise Failure(f"{side.name} took no write within {CALL_TIMEOUT_SECONDS} s of its leader's failure{side.cluster.logs()}")


def failover(fault: signal.Signals, side: Members, seconds: float) -> Run:
    """Fails one leader after the other until the time is over, since election timeouts are random."""
    outages, end = [], time.monotonic() + seconds
    while True:
        time.sleep(SETTLE_SECONDS)
        leader = side.leader()
        name = NAMES[leader]
        pids, began = side.processes([name]), time.monotonic()
        signal_all(pids, fault)
        wait_for_write(side, leader + 1)
        outages.append(1000 * (time.monotonic() - began))
        if fault == signal.SIGSTOP:
            signal_all(pids, signal.SIGCONT)
        else:
            wait_for(lambda: all(map(has_ended, pids)), lambda: f"the end of {name}")
            side.start_node(leader)
        side.wait_until_healthy()
        if time.monotonic() >= end:
            return {"next write, ms": median(outages), "next write, longest, ms": max(outages), FAILOVERS: len(outages)}


def signal_all(pids: list[int], number: signal.Signals) -> None:
    for pid in pids:
        with suppress(ProcessLookupError):  # A child may have died with its parent.
            os.kill(pid, number)


def on_slow_disks(write_period: float, stalling: int, side: Members, seconds: float) -> Run:
    """`stalling` disks stall twice, counted from the leader's. Writes have 10 KB, but with a period, three in four have 500 bytes.

    The sizes vary by half. Constant sizes would cross the log's pages in a fixed pattern, whose phase decides the tail latency.
    """
    time.sleep(SETTLE_SECONDS)
    latencies: dict[str, list[float]] = {"write": [], "read": [], "failed": []}
    snapshots, start, stopped = side.snapshot_marks(), time.monotonic(), Event()

    def client(kind: str, number: int, period: float, value_bytes: int) -> None:
        due, random = start + period * number / WRITERS, Random(number)
        with connect(side, number) as connection:
            while not stopped.wait(due - time.monotonic()):
                began = time.monotonic()
                succeeded = call(connection, f"k{number if value_bytes else 0}", int(value_bytes * random.uniform(0.5, 1.5)))
                latencies[kind if succeeded else "failed"].append(1000 * (time.monotonic() - began))
                due = began + period

    with ThreadPoolExecutor(WRITERS + READERS) as pool:
        try:
            clients = [pool.submit(client, "write", n, write_period, 500 if write_period and n % 4 else 10_000) for n in range(WRITERS)]
            clients += [pool.submit(client, "read", n, READ_PERIOD_SECONDS, 0) for n in range(READERS)]
            for share in STALLS_AT if stalling else ():
                stopped.wait(start + share * seconds - time.monotonic())
                first = side.leader() if stalling < NODES else 0
                for node in range(first, first + stalling):
                    side.stall_disk(node % NODES)
            stopped.wait(start + seconds - time.monotonic())
        finally:
            stopped.set()
    for each in clients:
        each.result()
    run = {"writes per second": len(latencies["write"]) / seconds, "failed calls": len(latencies.pop("failed"))}
    run |= {f"{kind} {title}, ms": sorted(times)[int(share * (len(times) - 1))]
            for kind, times in latencies.items() if times for title, share in (("p50", 0.5), ("p99", 0.99), ("max", 1))}
    return run | {"members that took a snapshot": len(side.snapshot_marks() - snapshots)}
