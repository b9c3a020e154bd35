"""Times `kvctl put` and `etcdctl put` from start to exit, in turns, each on three nodes of its own."""
import statistics
import time
from argparse import Namespace
from contextlib import ExitStack
from pathlib import Path

from clusters import PORTS, REFERENCE_ETCD, Etcd, Kvbus, output_of

RUNS = 40


def milliseconds_of_put(program: Path, *flags: str) -> float:
    began = time.perf_counter()
    output_of(program, *flags, "put", "key", "value")
    return 1000 * (time.perf_counter() - began)


def report(flags: Namespace, cleanup: ExitStack) -> str:
    kvbus, etcd = Kvbus(flags.programs, flags.base_port), Etcd(REFERENCE_ETCD, flags.base_port + PORTS)
    for side in (kvbus, etcd):
        side.start_empty(cleanup)
    commands = [(kvbus.programs / "kvctl", kvbus.endpoints_flag()), (etcd.programs / "etcdctl", "--endpoints=" + ",".join(etcd.clients))]
    for cluster, command in zip((kvbus, etcd), commands):
        milliseconds_of_put(*command, "--dial-timeout=30s", "--command-timeout=30s")
        cluster.settle()
    runs = [[milliseconds_of_put(*command) for command in commands] for _ in range(RUNS)]
    ours, theirs = (statistics.median(run[side] for run in runs) for side in (0, 1))
    return f"kvctl put {ours:.1f} ms, etcdctl put {theirs:.1f} ms, ratio {ours / theirs:.2f}; medians of {RUNS}"
