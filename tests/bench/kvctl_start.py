#!/usr/bin/python3 -B
"""Times `kvctl put` and `etcdctl put` from start to exit, in turns, each on three nodes of its own."""
import argparse
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/comparison"))
from clusters import ENVIRONMENT, PORTS, Etcd, Failure, Kvbus, output_of, require_free

RUNS = 40


def milliseconds_of(command: list[Path | str]) -> float:
    began = time.perf_counter()
    subprocess.run(command, env=ENVIRONMENT, stdout=subprocess.DEVNULL, check=True)
    return 1000 * (time.perf_counter() - began)


def measure(programs: Path, base_port: int, cleanup: ExitStack) -> None:
    subprocess.run([ROOT / "tools/comparison/prepare", "etcdctl"], check=True)
    require_free(range(base_port, base_port + 2 * PORTS))
    kvbus, etcd = Kvbus(programs, base_port), Etcd(ROOT / "build/etcd", base_port + PORTS)
    commands = [[programs / "kvctl", kvbus.endpoints_flag(), "put", "key", "value"],
                [etcd.programs / "usr/bin/etcdctl", "--endpoints=" + ",".join(etcd.clients), "put", "key", "value"]]
    directory = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="kvbus-start-")))
    for side, command in zip((kvbus, etcd), commands):
        side.start_nodes(directory, cleanup)
        output_of(*command, "--dial-timeout=30s", "--command-timeout=30s")
        side.settle()

    runs = [[milliseconds_of(command) for command in commands] for _ in range(RUNS)]
    ours, theirs = map(statistics.median, zip(*runs))
    print(f"kvctl put {ours:.1f} ms, etcdctl put {theirs:.1f} ms, ratio {ours / theirs:.2f}; medians of {RUNS}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, help="the directory of kvd and kvctl, such as build/bin")
    parser.add_argument("--base-port", type=int, default=22400, help=f"the first of {2 * PORTS} (default: 22400)")
    flags = parser.parse_args()
    try:
        with ExitStack() as cleanup:
            measure(flags.programs.resolve(), flags.base_port, cleanup)
    except (Failure, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"kvctl_start: {error}")


if __name__ == "__main__":
    main()
