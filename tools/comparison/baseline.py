"""This build beside another one. A share is the median of each round's own, since the host's speed drifts."""
import sys
from argparse import Namespace
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from statistics import median

import fleet
import tables
from clusters import IN_FLIGHT, PORTS, Kvbus, Kvetcd, Run, Side, rows_with, seconds_of

Load = Callable[[Side], Run]


def pipeline(side: Side, workload: str, clients: int, flags: Namespace) -> Run:
    run = side.measure(workload, seconds_of(workload, clients, flags.seconds), clients)
    print(f"{side.programs}: {workload}, {clients} in flight: {run['ops_per_s']:,.0f}/s", file=sys.stderr)
    side.settle()
    return run


def cell(runs: list[Run]) -> str:
    rate, *_, cpu = tables.medians(runs)
    return f"{rate:,.0f} ({cpu:.1f})"


def rows_of(kind: type[Kvbus] | type[Kvetcd], loads: dict[str, Load], flags: Namespace) -> list[list[str]]:
    sides = [kind(flags.baseline, flags.base_port), kind(flags.programs, flags.base_port + PORTS)]
    rows = []
    with ExitStack() as cleanup:
        for side in sides:
            side.start(cleanup)
            side.settle()
        for name, load in loads.items():
            runs: dict[Side, list[Run]] = {side: [] for side in sides}
            for number in range(flags.rounds):
                for side in sides[::-1] if number % 2 else sides:
                    runs[side].append(load(side))
            share = median(ours["ops_per_s"] / theirs["ops_per_s"] for theirs, ours in zip(*runs.values()))
            rows.append([name + ", kvetcd" * (kind is Kvetcd), *map(cell, runs.values()), f"{share:.0%}"])
    return rows


def report(flags: Namespace, _: ExitStack) -> str:
    loads: dict[str, Load]
    if flags.fleet is None:
        loads = {f"{workload}, {clients:,} in flight": partial(pipeline, workload=workload, clients=clients, flags=flags)
                 for workload in ("put", "get") for clients in IN_FLIGHT}
        rows = rows_of(Kvbus, loads, flags)
    else:
        loads = {row: partial(fleet.measure, row=row, flags=flags) for row in rows_with(flags.fleet, fleet.ROWS)}
        rows = rows_of(Kvbus, loads, flags) + rows_of(Kvetcd, loads, flags)
    before, now = (Kvbus(programs, flags.base_port).version() for programs in (flags.baseline, flags.programs))
    return tables.markdown([["calls a second (server CPU, us)", f"baseline, {before}", now, "share"], *rows])
