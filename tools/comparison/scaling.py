"""Throughput and memory of kvbus alone, as keys, values and clients grow. Each point has a cluster of its own."""
import json
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from clusters import KEYS, Kvbus, Run

SECONDS = {"put": 1.5, "get": 0.5}
WARM_UP_SECONDS = 0.25
DATA_BYTES_MAX = 64 << 20  # large values get fewer keys
BYTES_IN_FLIGHT_MAX = 4 << 20  # and fewer calls in flight


@dataclass(frozen=True)
class Load:
    label: str
    keys: int = KEYS
    value_bytes: int = 64
    in_flight: int = 256
    connections: int = 1


@dataclass(frozen=True)
class Point:
    load: Load
    put: Run
    get: Run

    @property
    def memory_mib(self) -> float:
        return max(self.get["peak_rss_mib"])


def with_values_of(size: int) -> Load:
    return Load(f"{size >> 10} KiB" if size >= 1024 else f"{size} B", keys=min(KEYS, DATA_BYTES_MAX // size),
                value_bytes=size, in_flight=min(256, BYTES_IN_FLIGHT_MAX // size))


def series(keys_max: int) -> dict[str, list[Load]]:
    return {
        "keys": [Load(f"{10**power:,}", keys=10**power) for power in range(4, 8) if 10**power <= keys_max],
        "value size": [with_values_of(size) for size in (16, 256, 4 << 10, 32 << 10, 256 << 10)],
        "clients on one connection": [Load(f"{10**power:,}", in_flight=10**power) for power in range(5)],
        "clients with a connection each": [Load(f"{n:,}", in_flight=n, connections=n) for n in (10, 100, 1000)],
    }


def measure(load: Load, programs: Path, base_port: int) -> Point:
    cluster = Kvbus(programs, base_port)
    data = (f"--keys={load.keys}", f"--value-size={load.value_bytes}")
    with ExitStack() as cleanup:
        cluster.start_empty(cleanup)
        try:
            cluster.generate("load", *data, f"--clients={min(8192, BYTES_IN_FLIGHT_MAX // load.value_bytes)}",
                             seconds=load.keys / 10_000)
            lines = [cluster.generate(workload, *data, "--no-preload", f"--clients={load.in_flight}",
                                      f"--connections={load.connections}", f"--seconds={seconds}",
                                      f"--warmup={WARM_UP_SECONDS}") for workload, seconds in SECONDS.items()]
        finally:
            cluster.require_running()
    return Point(load, *map(json.loads, lines))


def table(points: dict[str, list[Point]]) -> str:
    lines = ["| growing | to | puts/s | put p99, ms | server CPU of a put, us | gets/s | peak memory of a node, MiB |",
             "|---" + "|--:" * 6 + "|"]
    for name, row in points.items():
        lines += (f"| {name if point is row[0] else ''} | {point.load.label} | {point.put['ops_per_s']:,.0f} "
                  f"| {point.put['p99_us'] / 1000:,.1f} | {point.put['server_cpu_us_per_op']:,.1f} "
                  f"| {point.get['ops_per_s']:,.0f} | {point.memory_mib:,.0f} |" for point in row)
    return "\n".join(lines)
