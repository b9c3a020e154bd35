"""The promise test of kvbus-etcd: rounds that are drawn from a seed. It needs root, and exits with status 77 without."""
import argparse
import random
import subprocess
import sys
import time
import unittest
from itertools import count
from pathlib import Path

from blackbox.coverage import tally
from blackbox.run import report_failure
from harness.cluster import KVD
from promises.choices import SIZES, Plan, label_of, possible_pairs
from promises.cluster import DrawnCluster
from promises.rounds import TABLES, DrawnRound, found

SKIPPED = 77
PAIRS_SHOWN = 20


def parse_arguments():
    labels = [*SIZES, *(label_of(choice) for table in TABLES for choice in table)]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--seed", type=int, nargs="+", default=[random.randrange(10**6)], help="one round for each; it repeats the choices, but not the timing")
    parser.add_argument("--seconds", type=int, default=0, help="start further rounds for this long, with the following seeds")
    parser.add_argument("--programs", type=Path, default=KVD.parent, help="the directory of kvbus-etcd and kvctl")
    parser.add_argument("--older", type=Path, help="the directory of the last release's kvbus-etcd")
    parser.add_argument("--only", nargs="+", choices=labels, default=(), metavar="CHOICE", help=f"choose these instead of drawing: {', '.join(labels)}")
    parser.add_argument("--keep-going", action="store_true", help="go on after a failed round")
    parser.add_argument("--round", type=int, help=argparse.SUPPRESS)  # the seed that this process plays
    return parser.parse_args()


def plan_of(options, seed):
    return Plan(seed, TABLES, options.older is not None, options.only)


def play(cluster, plan):
    begun = time.monotonic()
    try:
        found(cluster, plan)
    except AssertionError as error:
        print(f"{error}\nFAILED with seed {plan.seed} at the bootstrap.")
        return 1
    played = DrawnRound(cluster, plan)
    violations = list(played.violations())
    counts, seen = tally(played.history), played.seen
    print(f"  {time.monotonic() - begun:.0f} s: {counts['reads']} reads, {counts['writes']} writes, {played.ledger.count} bulk writes; "
          f"the machine stalled for {seen.stalled_seconds():.1f} s, which excused {len(seen.excused)} observations")
    if violations:
        report_failure(played, violations, plan.seed)
    return int(bool(violations))


def play_in_this_process(options):
    cluster, plan = DrawnCluster(), plan_of(options, options.round)
    try:
        cluster.setUp()
        cluster.prepare(plan, options.programs.resolve(), options.older and options.older.resolve())
        status = play(cluster, plan)
    except unittest.SkipTest as reason:
        print(f"skipped: {reason}")
        return SKIPPED
    finally:
        is_clean = cluster.doCleanups()
    return status if is_clean else "FAILED: the fixture could not shut down cleanly"


def seeds_of(options):
    deadline = time.monotonic() + options.seconds
    yield from options.seed
    for seed in count(options.seed[-1] + 1):
        if time.monotonic() >= deadline:
            return
        yield seed


def report_pairs(covered, options):
    possible = possible_pairs(TABLES, options.older is not None)
    lacking = sorted(possible - covered)
    print(f"covered {len(covered)} of {len(possible)} pairs of choices")
    if 0 < len(lacking) <= PAIRS_SHOWN:
        print("not covered:", "; ".join(" with ".join(pair) for pair in lacking))


def main():
    options = parse_arguments()
    if options.round is not None:
        return play_in_this_process(options)
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        print("skipped: a mount namespace needs root")
        return SKIPPED
    covered, failed = set(), []
    for seed in seeds_of(options):
        plan = plan_of(options, seed)
        print(f"seed {seed}: {', '.join(plan.labels)}", flush=True)
        # A process can have only one network namespace and one round trip.
        command = ["unshare", "--mount", "setpriv", "--pdeathsig=KILL", sys.executable, "-B", "-m", "promises.run", *sys.argv[1:], f"--round={seed}"]
        status = subprocess.run(command).returncode
        if status == SKIPPED:
            return SKIPPED
        if status == 0:
            covered |= plan.pairs
            continue
        failed.append(seed)
        if not options.keep_going:
            break
    report_pairs(covered, options)
    print(f"FAILED; repeat with --seed {' '.join(map(str, failed))}" if failed else "no violation")
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
