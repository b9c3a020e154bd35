"""kvetcd beside etcd, with and without TLS: 256 calls in flight on one connection to the leader."""
from argparse import Namespace
from contextlib import ExitStack

import tables
from clusters import PORTS, REFERENCE_ETCD, Etcd, Kvetcd
from fleet import cell


def report(flags: Namespace, _: ExitStack) -> str:
    sides = [Kvetcd(flags.programs, flags.base_port), Etcd(REFERENCE_ETCD, flags.base_port + PORTS)]
    table = [["calls a second / p99, ms / server CPU, us", "through kvetcd", f"etcd {sides[1].version()}"]]
    for has_tls in (False, True):
        with ExitStack() as clusters:
            for side in sides:
                side.has_tls = has_tls
                side.start(clusters)
            for workload in ("put", "get"):
                runs = []
                for side in sides * flags.rounds:
                    runs.append(side.measure(workload, flags.seconds / 2, 256))
                    side.settle()
                table.append([workload + ", TLS" * has_tls, cell(runs[::2]), cell(runs[1::2])])
    return tables.markdown(table)
