"""Closed loops of Go's client beside etcd 3.5. Wherever etcd has no error, kvbus-etcd must have none, and stay within its budget."""
import argparse
import json
import math
import random
import subprocess
import sys
import unittest
from dataclasses import dataclass
from pathlib import Path

from etcd_api.fixture import figure_of
from etcd_api.go_program import build_go_program
from harness.cluster import PATIENCE
from overload.fixture import OverloadCase, names_of
from overload.resources import limit_links, mount_slow_disks, share_one_core

LOAD_SECONDS = 10
CALL_DEADLINE_SECONDS = 60  # in writers.go
RECORD_BYTES = 256  # what a put takes on a link or a disk beside its value
SKIPPED = 77


@dataclass(frozen=True)
class Cell:
    budget_mib: int
    value_bytes: int
    calls: int  # in flight
    bottleneck: str
    members: int  # with data; two have a witness, and etcd always has three
    is_at_leader: bool
    wait_seconds: float  # A link or a disk needs about so long for the calls in flight.

    @staticmethod
    def drawn(seed):
        dice = random.Random(seed)
        return Cell(budget_mib=dice.choice([256, 1024, 8192]), value_bytes=dice.choice([256, 10_000, 300_000, 1_400_000]),
                    calls=round(math.exp(dice.uniform(math.log(10), math.log(2000)))), bottleneck=dice.choice(["link", "disk", "CPU"]),
                    members=dice.choice([2, 3]), is_at_leader=dice.random() < 0.5, wait_seconds=dice.uniform(1, 6))

    @property
    def bytes_per_second(self):
        """At least ten values, so that a single one does not outlast an election timeout."""
        return max(10, self.calls / self.wait_seconds) * (self.value_bytes + RECORD_BYTES)

    def __str__(self):
        return (f"{self.calls} puts of {self.value_bytes} bytes at {'the leader' if self.is_at_leader else 'a follower'} "
                f"of {self.members} members with {self.budget_mib} MiB, short of {self.bottleneck}")


@dataclass(frozen=True)
class Outcome:
    puts: int
    longest_ms: int
    failures: dict
    peak_mib: int

    def __str__(self):
        return f"{self.puts} puts, the longest in {self.longest_ms} ms, peak {self.peak_mib} MiB, failures {self.failures}"


class Run(OverloadCase):
    """One cell on one of the two servers."""

    def start_for(self, cell):
        names = names_of(3 if self.is_etcd else cell.members)
        flags = [] if self.is_etcd else [f"--memory-budget={cell.budget_mib}MiB"]
        if cell.bottleneck == "link":
            self.start_cluster(*flags, names=names)
            limit_links(self, min(10_000, max(1, round(2 * 8 * cell.bytes_per_second / 1e6))))  # The leader sends each put twice.
        elif cell.bottleneck == "disk":
            def start(disks):
                self.start_cluster(*flags, names=names, flags_of=lambda name: [f"--data-dir={disks / name}/data"])
            mount_slow_disks(self, names, max(1, round(2 * cell.bytes_per_second / 1e6)), start)  # A put goes to the log and to the state.
        else:
            pinned = [*share_one_core(self, 2), "nice", "-n", "5"]
            self.start_cluster(*flags, names=names, prefix=lambda name: pinned)

    def outcome_of(self, cell, program):
        self.start_for(cell)
        command = [program, self.endpoint(self.leading if cell.is_at_leader else self.follower), cell.value_bytes, cell.calls, LOAD_SECONDS]
        output = subprocess.run(list(map(str, command)), capture_output=True, timeout=LOAD_SECONDS + 4 * CALL_DEADLINE_SECONDS + PATIENCE)
        assert output.returncode == 0, output.stderr.decode()[-2000:]
        return Outcome(**json.loads(output.stdout), peak_mib=max(figure_of(self.nodes[name], "VmHWM") for name in self.names) >> 10)


def run(cell, program, is_etcd):
    case = Run()
    case.is_etcd = is_etcd
    try:
        case.setUp()
        return case.outcome_of(cell, program)
    finally:
        assert case.doCleanups(), "the fixture could not shut down cleanly"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="of the first cell; the others have the following ones")
    parser.add_argument("--cells", type=int, default=60)
    options = parser.parse_args()
    program, failed, served, oversized = build_go_program(Path(__file__).with_name("writers.go")), [], 0, []
    for seed in range(options.seed, options.seed + options.cells):
        cell = Cell.drawn(seed)
        print(f"seed {seed}: {cell}", flush=True)
        print("  etcd: ", reference := run(cell, program, True), flush=True)
        print("  kvbus:", own := run(cell, program, False), flush=True)
        served += not reference.failures
        if reference.peak_mib > cell.budget_mib:
            oversized.append(seed)
        if own.peak_mib > cell.budget_mib or (own.failures and not reference.failures):
            failed.append(seed)
    print(f"etcd has no error in {served} of {options.cells} cells, and exceeds the budget with the seeds {oversized}")
    print(f"FAILED with the seeds {failed}" if failed else "kvbus-etcd serves those cells too, and keeps its budget in all")
    return int(bool(failed))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except unittest.SkipTest as reason:
        print(f"skipped: {reason}")
        sys.exit(SKIPPED)
