"""Runs kvbus and etcd side by side on this machine, and prints the medians as Markdown.

Both keep their data below TMPDIR, which should be on the disk that you want to measure. Run nothing else meanwhile.
"""
import argparse
import json
import os
import resource
import shlex
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import baseline
import encryption
import fleet
import gateway
import kvctl_start
import member.large
import member.runner
import scaling
import scaling_plot
import steal
import tables
from clusters import IN_FLIGHT, KEYS, PORTS, REFERENCE_ETCD, VALUE_BYTES, Etcd, Failure, Kvbus, Run, output_of, seconds_of
from harness.cluster import BUILD
from harness.ports import require_free
from workloads import runner

HERE = Path(__file__).resolve().parent
FAILOVERS = {"kill": 4, "stop": 10}  # trials in each round
ALL_PORTS = 3 * PORTS  # kvbus, etcd, and the nodes of `kvbench failover`


def bounded(kind: type, least: float, most: float) -> Callable[[str], float]:
    def number(text: str) -> float:
        if not least <= kind(text) <= most:
            raise argparse.ArgumentTypeError(f"{text} is not from {least} to {most}")
        return kind(text)

    return number


def programs_directory(text: str) -> Path:
    return Path(text).resolve()


def parse_flags() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/compare", description=__doc__)
    parser.add_argument("--rounds", type=bounded(int, 1, 100), default=5, help="runs of each load (default: 5)")
    parser.add_argument("--seconds", type=bounded(float, 0.5, 600),
                        help="measured time with many puts in flight, which must span snapshots; "
                             "other runs take half of it (default: 5); with --member or --slow-disks, "
                             "the time of every row (default: 5 to 90, by row)")
    parser.add_argument("--base-port", type=bounded(int, 1024, 65536 - ALL_PORTS), default=21400, metavar="PORT",
                        help=f"the first of {ALL_PORTS} ports on 127.0.0.1 (default: 21400)")
    parser.add_argument("--programs", type=programs_directory, metavar="DIR",
                        help="take kvd, kvctl, kvbench and kvbus-etcd from here instead of building them")
    parser.add_argument("--json", type=Path, default=Path(os.devnull), metavar="FILE",
                        help="also write each run to this file, one line each")
    parser.add_argument("--baseline", type=programs_directory, metavar="DIR",
                        help="the build in DIR in place of etcd, to find regressions; alone or with --fleet; "
                             "with --member, --slow-disks or --headline, a further column")
    alone = parser.add_argument_group("other benchmarks, in place of the one with a pipelining client")
    mode = alone.add_mutually_exclusive_group()
    mode.add_argument("--fleet", nargs="*", metavar="ROW", help="many clients and steady rates; all rows, or those with these words")
    mode.add_argument("--workloads", nargs="*", metavar="ROW",
                      help="Kubernetes, a service registry, an idle cluster and others; all rows, or those with these words")
    mode.add_argument("--member", nargs="*", metavar="ROW",
                      help="kvbus-etcd and etcd with the same command line, by thread; all rows, or those with these words")
    mode.add_argument("--slow-disks", nargs="*", metavar="ROW", help="like --member, on disks that are slow or stall; needs root")
    mode.add_argument("--large", nargs="*", type=bounded(int, 10, 100_000), metavar="MB",
                      help="like --member: stops, backups, restores and catch-ups with a state of these sizes (default: 200 and 2000)")
    mode.add_argument("--headline", type=Path, metavar="FILE.svg",
                      help="the rows of --member and --slow-disks that README shows; draws them, and fails if a ratio is out of bounds")
    for flag, report, text in (("--gateway", gateway.report, "kvetcd beside etcd, with and without TLS"),
                               ("--encryption", encryption.report, "the cost of encryption and RBAC"),
                               ("--kvctl", kvctl_start.report, "kvctl put beside etcdctl put, from start to exit")):
        mode.add_argument(flag, dest="report", action="store_const", const=report, help=text)
    mode.add_argument("--growth", nargs="*", metavar="ROW",
                      help="large requests at N and 10 N, and how long others wait; all rows, or those named")
    mode.add_argument("--scaling", type=Path, metavar="FILE.svg",
                      help="throughput and memory by keys, value size and clients, one run each; draws them too")
    alone.add_argument("--keys-max", type=bounded(int, 10**4, 10**7), default=10**7, metavar="N",
                       help="of --scaling (default: 10000000, which takes 9 GiB of memory)")
    alone.add_argument("--no-etcd", action="store_true", help="of --member and --slow-disks: leave etcd out")
    alone.add_argument("--member-flags", type=shlex.split, default=[], metavar="FLAGS",
                       help="of --member and --slow-disks: more flags for the build under test, as in --member-flags='--a=1 --b=2'")
    alone.add_argument("--pods", action="store_true", help="of --large: values that compress like real Pods, in place of random bytes")
    alone.add_argument("--parts", nargs="+", choices=member.large.PARTS, default=member.large.PARTS, help="of --large (default: all)")
    flags = parser.parse_args()
    flags.runs_members = any(given is not None for given in (flags.member, flags.slow_disks, flags.large, flags.headline))
    if flags.headline and flags.no_etcd:
        parser.error("--headline compares a build with etcd, so it does not go with --no-etcd")
    if not flags.runs_members:
        flags.seconds = flags.seconds or 5
        if flags.no_etcd or flags.member_flags:
            parser.error("--no-etcd and --member-flags go with --member or --slow-disks")
    for flag, directory in (("--programs", flags.programs), ("--baseline", flags.baseline)):
        for program in ["kvbus-etcd", "kvctl"] if flags.runs_members else ["kvd", "kvctl", "kvbench"]:
            if directory and not os.access(directory / program, os.X_OK):
                parser.error(f"argument {flag}: {directory} has no {program}; it takes a directory like build/bin")
    if flags.baseline and (flags.report or flags.scaling or flags.growth is not None or flags.workloads is not None):
        parser.error("--baseline goes alone or with --fleet, --member, --slow-disks or --headline; to measure another build, use --programs DIR")
    return flags


def show_progress(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def prepare(side: str) -> None:
    if subprocess.run([HERE / "prepare", side], stdout=sys.stderr).returncode != 0:
        raise Failure(f"cannot get the programs of {side}; the reason stands above")


def run_round(number: int, kvbus: Kvbus, etcd: Etcd, flags: argparse.Namespace) -> Iterator[Run]:
    """The two runs of a load follow each other, since the speed of a disk drifts. The sides take turns to be first."""
    for workload in ("put", "get"):
        for clients in IN_FLIGHT:
            for side in (kvbus, etcd) if number % 2 else (etcd, kvbus):
                yield side.measure(workload, seconds_of(workload, clients, flags.seconds), clients)
                side.settle()
    if kvbus.has_watch_and_failover():
        yield kvbus.bench("watch", flags.seconds / 2, "--watchers=100", "--rate=10000", "--value-size=64")
        kvbus.settle()
        for fault, trials in FAILOVERS.items():
            yield from kvbus.failovers(fault, trials, flags.base_port + 2 * PORTS)


def progress_line(run: Run) -> str:
    if run["workload"] == "failover":
        return f"kvbus failover, {run['fault']}: {tables.duration(run['next_write_us'])}"
    load = "watch" if run["workload"] == "watch" else f"{run['workload']}, {run['c']} in flight"
    return f"{run['peer']:5} {load}: {run['ops_per_s']:,.0f}/s, p99 {tables.duration(run['p99_us'])}"


def heading(kvbus: Kvbus, etcd: Etcd, directory: Path, rounds: int) -> str:
    filesystem = output_of(Path("df"), "--output=fstype", str(directory)).split()[-1]
    if filesystem == "tmpfs":
        show_progress(f"{directory} is in memory, where a sync costs nothing; set TMPDIR to a directory on a disk")
    return (f"kvbus {kvbus.version()} and etcd {etcd.version()}: three nodes and the load on "
            f"{len(os.sched_getaffinity(0))} cores, data on {filesystem}, {KEYS:,} keys,\n{VALUE_BYTES}-byte values, "
            f"one connection to the leader, synced writes, linearizable reads; medians of {rounds}.")


def compare(flags: argparse.Namespace, cleanup: ExitStack) -> str:
    lines = cleanup.enter_context(flags.json.open("w"))
    kvbus = Kvbus(flags.programs, flags.base_port)
    etcd = Etcd(REFERENCE_ETCD, flags.base_port + PORTS)
    if not kvbus.has_watch_and_failover():
        show_progress("this kvbench is too old for watch and failover; they are left out")

    setting = heading(kvbus, etcd, Path(tempfile.gettempdir()), flags.rounds)
    for side in (kvbus, etcd):
        show_progress(f"starting {side.name}, and writing {KEYS:,} keys")
        side.start(cleanup)
        side.settle()

    runs = []
    for number in range(1, flags.rounds + 1):
        for run in run_round(number, kvbus, etcd, flags):
            show_progress(f"[{number}/{flags.rounds}] {progress_line(run)}")
            print(json.dumps(run), file=lines, flush=True)
            runs.append(run)
    return f"{setting}\n\n{tables.report(runs)}"


def become_growth_benchmark(flags: argparse.Namespace) -> None:
    prepare("growth")
    script = HERE / "growth.py"
    os.execv(script, [script, f"--rounds={flags.rounds}", flags.programs / "kvd", *flags.growth])


def measure_scaling(flags: argparse.Namespace, cleanup: ExitStack) -> str:
    lines = cleanup.enter_context(flags.json.open("w"))
    flags.scaling.open("a").close()  # a wrong path fails now, and an earlier plot stays until the new one is ready
    _, descriptors_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors_max, descriptors_max))
    points: dict[str, list[scaling.Point]] = {}
    failures = []
    for name, loads in scaling.series(flags.keys_max).items():
        for load in loads:
            show_progress(f"{name}: {load.label}")
            try:
                point = scaling.measure(load, flags.programs, flags.base_port)
            except Failure as failure:  # a cliff is a result too, and the other points stay
                if not points:
                    raise
                show_progress(f"  {failure}")
                failures.append(f"Failed at {load.label} ({name}): {str(failure).splitlines()[-1]}")
                continue
            points.setdefault(name, []).append(point)
            for run in (point.put, point.get):
                show_progress(f"  {progress_line(run)}")
                print(json.dumps(run), file=lines, flush=True)
    flags.scaling.write_text(scaling_plot.svg(points))
    return "\n\n".join([scaling.table(points), *failures])


def chosen_report(flags: argparse.Namespace) -> Callable[[argparse.Namespace, ExitStack], str]:
    if flags.scaling:
        return measure_scaling
    if flags.large is not None:
        return member.large.report
    if flags.runs_members:
        return member.runner.headline_report if flags.headline else member.runner.report
    if flags.baseline:
        return baseline.report
    if flags.workloads is not None:
        return runner.report
    return fleet.report if flags.fleet is not None else flags.report or compare


def main() -> None:
    flags = parse_flags()
    for ending in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(ending, lambda number, _: sys.exit(128 + number))  # unwinds through the cleanup
    try:
        if not flags.programs or flags.fleet is not None or flags.workloads is not None:  # their generators are always this build's
            prepare("kvbus")
        flags.programs = flags.programs or BUILD / "bin"
        if flags.growth is not None:
            become_growth_benchmark(flags)
        report = chosen_report(flags)
        if report not in (measure_scaling, encryption.report, baseline.report) and (flags.large is not None or not flags.no_etcd):
            prepare("etcd")
        if flags.member is not None or flags.large is not None:
            prepare("member")
        elif flags.runs_members:
            prepare("disks")
        require_free(range(flags.base_port, flags.base_port + ALL_PORTS))
        ticks = steal.cpu_ticks()
        with ExitStack() as cleanup:
            print(report(flags, cleanup), steal.report(ticks, steal.cpu_ticks()), sep="\n\n")
    except (AssertionError, Failure, OSError, subprocess.TimeoutExpired) as error:
        sys.exit(f"compare: {error}")


if __name__ == "__main__":
    main()
