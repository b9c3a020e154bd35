"""Many clients and steady rates: kvd, kvetcd and etcd under the same load generator, with connections spread over all nodes."""
import json
import sys
from argparse import Namespace
from contextlib import ExitStack
from statistics import median

import tables
from clusters import FLEETLOAD, NODES, PORTS, REFERENCE_ETCD, Etcd, Failure, Kvbus, Kvetcd, Run, Side, output_of, rows_with

ROWS = {
    "put, 1 client": "put --connections=1",
    "put, 12 clients": "put --connections=12",
    "put, 100 clients": "put --connections=100",
    "put, 1,000 clients": "put --connections=1000",
    "put, 3 connections of 85 calls": "put --connections=3 --calls=85",
    "put, 1,000 a second": "put --connections=100 --rate=1000",
    "get, 100 clients": "get --connections=100",
    "get, 1,000 clients": "get --connections=1000",
    "get, 1,000 a second": "get --connections=100 --rate=1000",
    "put 8 KiB, 3 connections of 32 calls": "put --connections=3 --calls=32 --value-size=8192 --keys=10000",  # last: no get must meet these
}


def ports_from_leader(side: Side) -> str:
    leader = side.leader()  # gets the first connection, so that a single client has the same place on every side
    return ",".join(str(side.base_port + (leader + node) % NODES) for node in range(NODES))


def measure(side: Side, row: str, flags: Namespace) -> Run:
    ports = ports_from_leader(side)
    run = json.loads(output_of(FLEETLOAD, "grpc" if isinstance(side, Etcd) else "native", *ROWS[row].split(),
                               f"--ports={ports}", f"--pids={side.pids()}", f"--seconds={flags.seconds / 2}", seconds=flags.seconds))
    if run["errors"]:
        raise Failure(f"{run['errors']} calls to {side.name} failed in the row '{row}'")
    print(f"{side.name:6} {row}: {run['ops_per_s']:,}/s", file=sys.stderr)
    side.settle()
    return run


def cell(runs: list[Run]) -> str:
    rate, p99, cpu = (median(run[figure] for run in runs) for figure in ("ops_per_s", "p99_us", "server_cpu_us_per_op"))
    return f"{rate:,.0f} / {p99 / 1000:.1f} / {cpu:,.0f}"


def report(flags: Namespace, cleanup: ExitStack) -> str:
    rows = rows_with(flags.fleet, ROWS)
    port = flags.base_port
    sides = [Kvbus(flags.programs, port), Kvetcd(flags.programs, port + PORTS), Etcd(REFERENCE_ETCD, port + 2 * PORTS)]
    for side in sides:
        side.start(cleanup)
    table = [["calls a second / p99, ms / server CPU, us", "native", "through kvetcd", f"etcd {sides[2].version()}"]]
    for row in rows:
        runs = [measure(side, row, flags) for side in sides * flags.rounds]
        table.append([row, *(cell(runs[first::len(sides)]) for first in range(len(sides)))])
    return tables.markdown(table)
