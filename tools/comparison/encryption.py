"""What encryption and RBAC cost. A shared disk changes its speed within seconds, so runs are short, and a share is the median of each round's own."""
import json
from argparse import Namespace
from contextlib import ExitStack
from pathlib import Path
from statistics import median

import tables
from clusters import Run, start_kvd
from harness.cluster import Cluster

KINDS = ["plain", "encrypted", "encrypted, with RBAC"]


def start(kind: str, programs: Path, cleanup: ExitStack) -> Cluster:
    cluster = cleanup.enter_context(Cluster())
    cluster.kvd, cluster.env["PATH"] = programs / "kvd", f"{programs}:{cluster.env['PATH']}"
    if kind == "plain":
        start_kvd(cluster, programs)
    else:
        cluster.found()
        cluster.sh("kvctl user add alice; kvctl role add app; kvctl user grant-role alice app;"
                   "for name in app other{1..20}; do kvctl role grant-permission app readwrite $name/ --prefix; done"
                   + "; kvctl auth disable" * (kind == "encrypted"))
        cluster.env["KVCTL_KEYS"] = "alice.key"
    cluster.sh("kvbench load --prefix app/ --clients 256")
    return cluster


def cell(runs: list[Run], plain: list[Run]) -> str:
    rate, *_, cpu = tables.medians(runs)
    return f"{rate:,.0f} = {median(run['ops_per_s'] / other['ops_per_s'] for run, other in zip(runs, plain)):.0%} ({cpu:.1f})"


def report(flags: Namespace, cleanup: ExitStack) -> str:
    clusters = {kind: start(kind, flags.programs, cleanup) for kind in KINDS}
    table = [["calls a second (server CPU, us)", *KINDS]]
    for workload in ("put", "get"):
        for clients in (1, 256, 1000):
            runs: dict[str, list[Run]] = {kind: [] for kind in KINDS}
            for number in range(flags.rounds):
                for kind in KINDS[number % len(KINDS):] + KINDS[:number % len(KINDS)]:
                    runs[kind].append(json.loads(clusters[kind].sh(
                        f"kvbench {workload} --clients {clients} --prefix app/ --seconds {flags.seconds / 10} --warmup 0.1 --no-preload --json")))
            table.append([f"{workload}, {clients:,} in flight", *(cell(runs[kind], runs["plain"]) for kind in KINDS)])
    return tables.markdown(table)
