"""The rows, and a table for each. Every run has a new cluster, and the programs take turns."""
import json
import shlex
import sys
import time
from argparse import Namespace
from collections.abc import Callable, Iterable
from contextlib import ExitStack
from functools import partial
from itertools import groupby
from signal import SIGKILL, SIGSTOP
from statistics import median
from typing import NamedTuple

import steal
import tables
from clusters import NODES, PORTS, REFERENCE_ETCD, Failure, Run, rows_with
from member import disks, headline
from member.capacity import capacity
from member.cluster import Members
from member.faults import FAILOVERS, failover, on_slow_disks
from member.loads import closed_loop, steady
from workloads.rows import ROWS as WORKLOADS


class Row(NamedTuple):
    load: Callable[[Members, float], Run]
    seconds: float
    has_tls: bool = False  # towards clients

    def groups_of(self, sides: list[Members]) -> list[list[Members]]:
        """The clusters of a group run at the same time."""
        return [[side] for side in sides]

    def run(self, group: list[Members], seconds: float) -> list[Run]:
        return [self.load(side, seconds) for side in group]


class PairedRow(NamedTuple):
    """Two builds of kvbus run at the same time, and get the load in turns."""
    run: Callable[[list[Members], float], list[Run]]
    seconds: float
    has_tls: bool = False

    def groups_of(self, sides: list[Members]) -> list[list[Members]]:
        """etcd runs alone, since its work in the background would slow the turns of another program."""
        return [list(group) for _, group in groupby(sides, key=lambda side: side.program.name)]


SMALL_KUBERNETES = "--kinds=leases:100:470:20:3,pods:3000:10000:10:3,events:1000:700:10:0 --idle-watches=162 --gets=0.13"
LEASE_FLOOD = "--kinds=" + ",".join(f"leases{number}:1000:470:1000000:3" for number in range(10))

# kvbus takes a snapshot after 112 MiB of log. The rows that write over 1 MB a second last that long; the others would need many minutes.
ROWS: dict[str, Row | PairedRow] = {
    "idle": Row(partial(steady, "", 3), 10, has_tls=True),
    "Kubernetes, 100 nodes": Row(partial(steady, SMALL_KUBERNETES, 30), 20, has_tls=True),
    "Kubernetes, 5,000 nodes": Row(partial(steady, WORKLOADS["Kubernetes, 5,000 nodes"].flags, 30), 90, has_tls=True),
    "capacity for Kubernetes": PairedRow(capacity, 10, has_tls=True),
    "Lease flood, 200 writers, up to 200,000 writes": Row(partial(steady, LEASE_FLOOD, 30, writes=200_000), 90, has_tls=True),
    "put, 1 client": PairedRow(partial(closed_loop, "put", 1), 5),
    "put, 1,000 clients": PairedRow(partial(closed_loop, "put", 1000), 20),
    "get, 1 client": PairedRow(partial(closed_loop, "get", 1), 5),
    "get, 1,000 clients": PairedRow(partial(closed_loop, "get", 1000), 5),
    "silent leader": Row(partial(failover, SIGSTOP), 8),
    "killed leader": Row(partial(failover, SIGKILL), 8),
}
SLOW_DISK_ROWS = {
    "steady, 40 writes a second": Row(partial(on_slow_disks, 0.5, 0), 15),
    "the leader's disk stalls": Row(partial(on_slow_disks, 0.5, 1), 15),
    "all disks stall": Row(partial(on_slow_disks, 0.5, NODES), 15),
    "full speed, 20 writers": Row(partial(on_slow_disks, 0, 0), 70),
}
TOTALS = ("new terms", "failed calls", FAILOVERS)  # A median would hide what happened in only one round.


def measure(group: list[Members], row: Row | PairedRow, flags: Namespace) -> list[Run]:
    with ExitStack() as cleanup:
        for side in group:
            side.has_tls = row.has_tls
            side.disks = disks.mount(cleanup) if row in SLOW_DISK_ROWS.values() else None
            began = time.monotonic()
            side.start_empty(cleanup)
            side.start_seconds.append(time.monotonic() - began)
        terms = [side.term() for side in group]
        try:
            runs = row.run(group, flags.seconds or row.seconds)
        finally:
            for side in group:
                side.require_running()
        runs = [run | {"new terms": side.term() - term} for side, run, term in zip(group, runs, terms, strict=True)]
    return runs


def summary(runs: list[Run], figure: str) -> float | None:
    values = [run[figure] for run in runs if figure in run]
    return None if not values else sum(values) if figure in TOTALS else median(values)


def table(title: str, runs: dict[str, list[Run]]) -> str:
    """Ratios are those of the first program to each other one. The threads come last, sorted by name."""
    rows = [[title, *runs, *(f"ratio to {name}" for name in list(runs)[1:])]]
    figures = dict.fromkeys(figure for own in runs.values() for run in own for figure in run)
    for figure in sorted(figures, key=lambda figure: figure if figure.startswith("thread ") else ""):
        ours, *others = values = [summary(own, figure) for own in runs.values()]
        if any(values) or not figure.startswith("thread "):
            rows.append([figure + ", in all rounds" * (figure in TOTALS), *map(tables.number, values),
                         *("" if ours is None or theirs is None else tables.ratio(ours, theirs) for theirs in others)])
    return tables.markdown(rows)


def sides_of(flags: Namespace) -> list[Members]:
    sides = [Members("kvbus-etcd", flags.programs / "kvbus-etcd", flags.base_port, flags.member_flags)]
    if flags.baseline:
        sides.append(Members("baseline", flags.baseline / "kvbus-etcd", flags.base_port + PORTS + NODES))
    if not flags.no_etcd:
        sides.append(Members("etcd", REFERENCE_ETCD / "etcd", flags.base_port))
    return sides


def programs_of(flags: Namespace) -> list[str]:
    return [shlex.join([side.name, side.version(), *side.extra_flags]) for side in sides_of(flags)]


def run_rows(names: Iterable[str], flags: Namespace, cleanup: ExitStack) -> dict[str, dict[str, list[Run]]]:
    """Returns the runs by row and program. Prints each table when it is complete, so that a failure in a later row does not lose it."""
    lines, sides = cleanup.enter_context(flags.json.open("w")), sides_of(flags)
    results: dict[str, dict[str, list[Run]]] = {name: {side.name: [] for side in sides} for name in names}
    for name, runs in results.items():
        row = (ROWS | SLOW_DISK_ROWS)[name]
        for number in range(1, flags.rounds + 1):
            for group in row.groups_of(sides if number % 2 else sides[::-1]):
                began = time.monotonic()
                for side, run in zip(group, measure(group, row, flags), strict=True):
                    runs[side.name].append(run)
                    print(f"[{number}/{flags.rounds}] {side.name:10} {name}: took {time.monotonic() - began:.1f} s", file=sys.stderr)
                    print(json.dumps({"row": name, "peer": side.name} | run), file=lines, flush=True)
        print(table(f"{name} ({flags.seconds or row.seconds:g} s)", runs), end="\n\n", flush=True)
    # A first start precedes the load, and waits for a random election timeout, so all rows share one median.
    print(table("all rows", {side.name: [{"first start, s": each} for each in side.start_seconds] for side in sides}), end="\n\n")
    return results


def report(flags: Namespace, cleanup: ExitStack) -> str:
    run_rows(rows_with(flags.member, ROWS) if flags.slow_disks is None else rows_with(flags.slow_disks, SLOW_DISK_ROWS), flags, cleanup)
    note = ("CPU, wake-ups and written bytes are sums over the three members." if flags.slow_disks is None else
            f"Each disk takes {disks.FLUSH_MS} ms for a flush, and writes {disks.MB_PER_SECOND} MB a second.")
    return f"{', '.join(programs_of(flags))}; medians of {flags.rounds}. {note}"


def headline_report(flags: Namespace, cleanup: ExitStack) -> str:
    disks.require_devices()
    flags.headline.open("a").close()  # A wrong path fails now, and an earlier chart stays until the new one is ready.
    ticks = steal.cpu_ticks()
    runs = run_rows((figure.row for figure in headline.FIGURES), flags, cleanup)
    results = {}
    for figure in headline.FIGURES:
        ours, *_, theirs = (summary(own, figure.name) for own in runs[figure.row].values())
        if ours is None or theirs is None:
            raise Failure(f"the row '{figure.row}' has no figure '{figure.name}', because no call succeeded")
        results[figure] = ours, theirs
    program, *_, etcd = programs_of(flags)  # A baseline appears only in the tables of the rows.
    flags.headline.write_text(headline.chart(results, [program, etcd]))
    print(headline.table(results, [program, etcd]), end="\n\n", flush=True)
    if violations := headline.violations(results):
        raise Failure("\n".join([*violations, steal.report(ticks, steal.cpu_ticks())]))
    return f"Medians of {flags.rounds}. All ratios are within their bounds."
