"""A black-box test of kvbus-etcd through etcd's API, under random faults. It needs root, and exits with status 77 without."""
import argparse
import random
import shutil
import sys
import tempfile
import time
import traceback
import unittest
from collections import Counter
from pathlib import Path

from blackbox.checks import CHECKS
from blackbox.coverage import tally
from blackbox.rounds import FaultyCluster, Round
from harness.cluster import KVD

VIOLATIONS_SHOWN = 10


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--seconds", type=int, default=0, help="start further rounds for this long")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="repeats the random choices, but not the timing")
    parser.add_argument("--members", type=int, choices=(3, 5), default=3, help="the size of the cluster")
    parser.add_argument("--witness", action="store_true", help="the last member is a witness")
    parser.add_argument("--programs", type=Path, default=KVD.parent, help="the directory of kvbus-etcd")
    parser.add_argument("--checks", nargs="+", choices=CHECKS, default=list(CHECKS), help="the checks to run")
    return parser.parse_args()


def report_failure(played, violations, seed):
    directory, history = Path(tempfile.mkdtemp(prefix="kvbus-blackbox-")), played.history
    for log in played.cluster.dir.glob("*.log"):
        shutil.copy(log, directory)
    for name, lines in dict(violations=violations, faults=played.faults, outages=history.outages, calls=history.calls, watches=history.watches,
                            revisions=sorted(history.log.items())).items():
        (directory / f"{name}.txt").write_text("".join(f"{line}\n" for line in lines))
    print(*violations[:VIOLATIONS_SHOWN], sep="\n")
    print(f"FAILED with seed {seed}. {directory} has all {len(violations)} violations, the history and the logs.")


def violations_of(played, checks):
    try:
        played.run()
    except AssertionError:
        yield traceback.format_exc()
    for name in checks:
        yield from (f"{name}: {violation}" for violation in CHECKS[name](played.history))


def play(cluster, options):
    begun, total = time.monotonic(), Counter()
    print(f"seed {options.seed}, {options.members} members{' with a witness' * options.witness}, the programs in {options.programs}", flush=True)
    cluster.found_cluster(options.members)
    while not total or time.monotonic() - begun < options.seconds:
        played = Round(cluster, options.seed, total["rounds"] + 1)
        violations = list(violations_of(played, options.checks))
        total.update(rounds=1, faults=len(played.faults), **tally(played.history))
        print(f"{time.monotonic() - begun:.0f} s:", ", ".join(f"{name} {count}" for name, count in total.items()), flush=True)
        if violations:
            report_failure(played, violations, options.seed)
            return 1
    print("no violation")
    return 0


def main():
    options, cluster = parse_arguments(), FaultyCluster()
    cluster.witness = f"n{options.members}" if options.witness else None
    cluster.kvd = options.programs.resolve() / "kvd"
    try:
        cluster.setUp()
        status = play(cluster, options)
    except unittest.SkipTest as reason:
        print(f"skipped: {reason}")
        return 77
    finally:
        is_clean = cluster.doCleanups()
    return status if is_clean else "FAILED: the fixture could not shut down cleanly"


if __name__ == "__main__":
    sys.exit(main())
