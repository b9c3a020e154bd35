"""This build beside another one, with one pipelining client. A share is the median of each round's own, since the host's speed drifts."""
import sys
from argparse import Namespace
from contextlib import ExitStack
from statistics import median

import tables
from clusters import IN_FLIGHT, PORTS, Kvbus, Run, seconds_of


def measure(side: Kvbus, workload: str, clients: int, flags: Namespace) -> Run:
    run = side.measure(workload, seconds_of(workload, clients, flags.seconds), f"--clients={clients}")
    print(f"{side.programs}: {workload}, {clients} in flight: {run['ops_per_s']:,.0f}/s", file=sys.stderr)
    side.settle()
    return run


def cell(runs: list[Run]) -> str:
    rate, *_, cpu = tables.medians(runs)
    return f"{rate:,.0f} ({cpu:.1f})"


def report(flags: Namespace, cleanup: ExitStack) -> str:
    sides = [Kvbus(flags.baseline, flags.base_port), Kvbus(flags.programs, flags.base_port + PORTS)]
    for side in sides:
        side.start(cleanup)
        side.settle()
    table = [["calls a second (server CPU, us)", f"baseline, {sides[0].version()}", sides[1].version(), "share"]]
    for workload in ("put", "get"):
        for clients in IN_FLIGHT:
            runs: dict[Kvbus, list[Run]] = {side: [] for side in sides}
            for number in range(flags.rounds):
                for side in sides[::-1] if number % 2 else sides:
                    runs[side].append(measure(side, workload, clients, flags))
            share = median(ours["ops_per_s"] / theirs["ops_per_s"] for theirs, ours in zip(*runs.values()))
            table.append([f"{workload}, {clients:,} in flight", *map(cell, runs.values()), f"{share:.0%}"])
    return tables.markdown(table)
