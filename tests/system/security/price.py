"""What keys and users cost: python3 -B -m security.price [--older KVD], in tests/system.

Clusters of three nodes run side by side, and kvbench loads one after the other. A shared disk changes its speed
within seconds, so the rounds are short and many, and a share is the median of each round's own.
"""
import argparse
import json
import statistics
from pathlib import Path

from security.fixture import SecureCase

POINTS = [(workload, clients) for workload in ("put", "get") for clients in (1, 256, 1000)]


def start(kind, older):
    """Returns the cluster, and kvbench's flags for it."""
    cluster = SecureCase()
    cluster.setUp()
    places = [cluster.place(name) for name in ("n1", "n2", "n3")]
    cluster.sh("kvctl keys create " + " ".join(places))
    if kind in ("older", "no keys"):
        cluster.sh("rm n?/kvd.key; sed -i /require-keys/d n?/kvd.toml")
        cluster.start_all(["n1", "n2", "n3"], **({"kvd": older} if kind == "older" else {}))
        return cluster, "--endpoints tcp://" + places[0].partition("=")[2]
    cluster.start_all(["n1", "n2", "n3"])
    cluster.add_alice()
    cluster.sh("for n in $(seq 20); do kvctl role grant-permission app read other$n/ --prefix; done")
    if kind == "keys, users off":
        cluster.sh("kvctl auth disable")
    return cluster, "--key-file alice.key"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--older", type=Path, help="a kvd from before keys, as one more column")
    parser.add_argument("--runs", type=int, default=30)
    parser.add_argument("--seconds", default="0.5")
    options = parser.parse_args()
    kinds = (["older"] if options.older else []) + ["no keys", "keys, users off", "keys, users on"]
    clusters, runs = {}, {}
    try:
        for kind in kinds:
            clusters[kind] = start(kind, options.older)
        for cluster, flags in clusters.values():
            cluster.sh(f"kvbench load {flags} --prefix app/ --clients 256")
        for point in POINTS:
            for number in range(options.runs):
                for kind in kinds[number % len(kinds):] + kinds[:number % len(kinds)]:
                    cluster, flags = clusters[kind]
                    line = cluster.sh(f"kvbench {point[0]} --clients {point[1]} {flags} --prefix app/ --seconds {options.seconds}"
                                      " --warmup 0.1 --no-preload --json")
                    runs.setdefault((kind, point), []).append(json.loads(line))
            print(f"{point[0]}, {point[1]} in flight: done", flush=True)
    finally:
        for cluster, _ in clusters.values():
            cluster.doCleanups()

    print("\n| per second (server CPU, us) | " + " | ".join(kinds) + " | on, of off |\n|---|" + "--:|" * (len(kinds) + 1))
    for point in POINTS:
        def median(kind, figure):
            return statistics.median(run[figure] for run in runs[kind, point])
        def share(kind, of="no keys"):
            return statistics.median(run["ops_per_s"] / other["ops_per_s"] for run, other in zip(runs[kind, point], runs[of, point]))
        cells = [f"{median(kind, 'ops_per_s'):,.0f} = {share(kind):.0%}"
                 f" ({median(kind, 'server_cpu_us_per_op'):.1f})" for kind in kinds]
        print(f"| {point[0]}, {point[1]} in flight | " + " | ".join(cells) + f" | {share('keys, users on', 'keys, users off'):.0%} |")


if __name__ == "__main__":
    main()
