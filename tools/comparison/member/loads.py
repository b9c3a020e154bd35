"""The rows that measure speed and cost, through gRPC. Each returns its figures by their titles."""
import json
import time
from collections import Counter
from contextlib import ExitStack

from clusters import FLEETLOAD, NODES, Run, output_of
from fleet import ports_from_leader
from member.cluster import Members
from workloads import meters
from workloads.rows import CPU, Row
from workloads.runner import next_tally, start_generator

KEYS = 10_000


class Window:
    """What all members use between open() and close()."""

    def __init__(self, side: Members) -> None:
        self.side, self.snapshots, self.pids = side, side.snapshot_marks(), side.processes()

    def open(self) -> None:
        self.cpu, self.written = sum(map(meters.cpu_seconds, self.pids)), sum(map(meters.written_bytes, self.pids))
        self.threads, self.began = meters.threads(self.pids), time.monotonic()

    def close(self) -> None:
        self.side.require_running()
        self.seconds = time.monotonic() - self.began
        self.cpu = sum(map(meters.cpu_seconds, self.pids)) - self.cpu
        self.written = sum(map(meters.written_bytes, self.pids)) - self.written
        self.threads = {tid: thread.since(self.threads.get(tid)) for tid, thread in meters.threads(self.pids).items()}

    def figures(self, calls: float, seconds: float) -> Run:
        count, unit = (calls, "call") if calls else (seconds, "second")
        threads = self.threads.values()
        by_name: Run = Counter()
        for thread in threads:
            by_name[f"thread CPU per {unit}, us: {thread.name}"] += 1e6 * thread.cpu_seconds / count
            by_name[f"thread wake-ups per {unit}: {thread.name}"] += thread.wake_ups / count
        history_bytes = sum(thread.written_bytes for thread in threads if thread.name.endswith("/history"))
        return {"CPU, % of a core": 100 * self.cpu / seconds,
                f"CPU per {unit}, us": 1e6 * self.cpu / count,
                f"busiest thread's CPU per {unit}, us": 1e6 * max(thread.cpu_seconds for thread in threads) / count,
                f"wake-ups per {unit}": sum(thread.wake_ups for thread in threads) / count,
                f"KB written per {unit}": self.written / 1000 / count,
                f"KB written per {unit}, without the history on disk": (self.written - history_bytes) / 1000 / count,
                "MiB per member": sum(map(meters.proportional_bytes, self.pids)) / NODES / 2**20,
                "processes per member": len(self.pids) / NODES,
                "threads per member": len(threads) / NODES,
                "members that took a snapshot": len(self.side.snapshot_marks() - self.snapshots), **by_name}


def wait_for_writes(side: Members, writes: int, seconds: float) -> None:
    last_revision, deadline = side.revision() + writes, time.monotonic() + seconds
    while time.monotonic() < deadline and side.revision() < last_revision:
        time.sleep(0.5)


def steady(flags: str, connections: int, side: Members, seconds: float, writes: int = 0) -> Run:
    """`flags` are those of workload.go. `writes` ends the window early: memory and snapshots are comparable only after equal work."""
    with ExitStack() as cleanup:
        generator = start_generator(side, Row(CPU, flags, connections, side.has_tls), side.clients, cleanup)
        window = Window(side)
        next_tally(generator)
        window.open()
        if writes:
            wait_for_writes(side, writes, seconds)
        else:
            time.sleep(seconds)
        tally = next_tally(generator)
        window.close()
        cost = window.figures(tally["calls"], window.seconds)
    speed = {"calls per second": tally["calls"] / window.seconds, "p50, ms": tally["p50_us"] / 1000} if tally["calls"] else {}
    return speed | cost


def closed_loop(workload: str, clients: int, side: Members, seconds: float) -> Run:
    if workload == "get":
        side.load(KEYS)
    ports = ports_from_leader(side)
    window = Window(side)
    window.open()
    run = json.loads(output_of(FLEETLOAD, "grpc", workload, f"--connections={clients}", f"--keys={KEYS}", f"--ports={ports}",
                               f"--pids={side.pids()}", f"--seconds={seconds}", seconds=seconds))
    window.close()
    # The window includes fleetload's warm-up, whose calls are estimated from their CPU time.
    calls = 1e6 * window.cpu / run["server_cpu_us_per_op"]
    return {"calls per second": run["ops_per_s"], "p50, ms": run["p50_us"] / 1000, "p99, ms": run["p99_us"] / 1000,
            "failed calls": run["errors"]} | window.figures(calls, calls / run["ops_per_s"])
