"""What typical deployments cost: each run starts a cluster, sets up a steady load, and reads the kernel's counters."""
import json
import subprocess
import sys
import time
from argparse import Namespace
from contextlib import ExitStack
from pathlib import Path
from statistics import median

import tables
from clusters import NAMES, REFERENCE_ETCD, Etcd, Failure, Kvbus, Kvetcd, Run, Side, rows_with
from harness.cluster import BUILD
from workloads import meters
from workloads.rows import ROWS, Row
from workloads.slow_link import slow_link


def generator_command(side: Side, row: Row, endpoints: list[str]) -> list[str | Path]:
    flags = [f"--endpoints={','.join(endpoints)}", *row.flags.split()]
    if isinstance(side, Etcd):
        return [BUILD / "compare/workload", *flags, f"--connections={row.connections}", f"--tls={row.is_encrypted}"]
    return [BUILD / "bin/workload", *flags, *[f"--keys={side.cluster.dir}/.config/kvbus/kvctl.key"] * row.is_encrypted]


def next_tally(generator: subprocess.Popen[bytes]) -> Run:
    assert generator.stdin and generator.stdout
    if generator.poll() is None and generator.stdin.write(b"\n") and (line := generator.stdout.readline()):
        return json.loads(line)
    raise Failure("the load generator has failed; the reason stands above")


def start_generator(side: Side, row: Row, endpoints: list[str], cleanup: ExitStack) -> subprocess.Popen[bytes]:
    """Returns after the warm-up."""
    generator = cleanup.enter_context(subprocess.Popen(
        generator_command(side, row, endpoints), stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
    cleanup.callback(generator.kill)
    next_tally(generator)
    time.sleep(row.warm_up)
    return generator


def measure(side: Side, row: Row, seconds: float) -> Run:
    with ExitStack() as cleanup:
        side.is_encrypted = row.is_encrypted
        side.start_empty(cleanup)
        leader = side.leader()
        endpoints = {"all": side.clients, "leader": [side.clients[leader]], "follower": [side.clients[leader - 1]]}[row.through]
        if row.round_trip:
            endpoints = [cleanup.enter_context(slow_link(endpoints[0], row.round_trip))]
        generator = start_generator(side, row, endpoints, cleanup)
        next_tally(generator)
        before = meters.read(side, NAMES[leader])
        time.sleep(seconds)
        run = next_tally(generator) | {name: count - before[name] for name, count in meters.read(side, NAMES[leader]).items()}
        side.require_running()
    return run | {"heartbeats": run["seconds"] / side.heartbeat_seconds * (len(NAMES) - 1)}


def figure(side: Side, name: str, flags: Namespace) -> float:
    run = measure(side, ROWS[name], 2 * flags.seconds)
    value = ROWS[name].figure.of(run)
    print(f"{side.name:6} {name}: {value:,.1f}, with {run['calls']:,} calls, {run['events']:,} events, "
          f"{run['renewals']:,} keep-alives", file=sys.stderr)
    return value


def report(flags: Namespace, _: ExitStack) -> str:
    sides = [Kvbus(flags.programs, flags.base_port), Kvetcd(flags.programs, flags.base_port), Etcd(REFERENCE_ETCD, flags.base_port)]
    table = [["workload", "figure", "native", "through kvetcd", f"etcd {sides[2].version()}", "kvetcd / etcd"]]
    for name in rows_with(flags.workloads, ROWS):
        values = [figure(side, name, flags) for side in sides * flags.rounds]
        medians = [median(values[first::len(sides)]) for first in range(len(sides))]
        table.append([name, ROWS[name].figure.unit, *(f"{value:,.1f}" for value in medians), tables.ratio(*medians[1:])])
    return tables.markdown(table)
