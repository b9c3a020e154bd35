"""The largest Kubernetes cluster that the members carry: the highest rate of its mix that stays within a latency bound."""
import json
import math
import re
import statistics
import subprocess
import sys
import time
from contextlib import ExitStack

from clusters import Failure, Run
from fleet import ports_from_leader
from harness.cluster import BUILD
from member.cluster import Members
from workloads import meters
from workloads.rows import CPU, ROWS, Row
from workloads.runner import start_generator

MIX_NODES = 5000
MIX = ROWS["Kubernetes, 5,000 nodes"]
P99_MAX_US = 100_000
FIRST_FACTOR, FIRST_STEP, RESOLUTION, FACTOR_MIN = 3.0, 1.6, 1.06, 0.2
TURNS, COUNTED_TURNS = 7, 5
PAUSE_SECONDS = 2


class Search:
    """A staircase: the factor rises after a pass and falls after a failure, and each turn shortens the step, down to RESOLUTION.

    A bisection would trust each trial, so that one stall of the host, or one quiet moment, would decide the result.
    """

    def __init__(self) -> None:
        self.factor, self.step = FIRST_FACTOR, FIRST_STEP
        self.last: tuple[float, bool] | None = None
        self.turns: list[float] = []  # Of each pair of neighbouring trials that disagree, the factor that has passed.

    def is_complete(self) -> bool:
        return len(self.turns) == TURNS or self.factor < FACTOR_MIN

    def note(self, has_passed: bool) -> None:
        if self.last and self.last[1] != has_passed:
            self.turns.append(self.factor if has_passed else self.last[0])
            self.step = max(math.sqrt(self.step), RESOLUTION)
        self.last = self.factor, has_passed
        self.factor *= self.step if has_passed else 1 / self.step

    def result(self) -> float:
        """A factor that has passed, or 0. The first turns only find the range."""
        return statistics.median_low(self.turns[-COUNTED_TURNS:]) if len(self.turns) == TURNS else 0


def load_objects(side: Members) -> None:
    """workload.go makes the realistic values. Here it has neither writers nor watchers."""
    kinds = re.findall(r"\w+:\d+:\d+(?=:\d+:\d+)", MIX.flags)
    with ExitStack() as cleanup:
        start_generator(side, Row(CPU, "--pods --kinds=" + ",".join(f"{kind}:0:0" for kind in kinds), is_encrypted=side.has_tls), side.clients, cleanup)


def try_rate(side: Members, generator: subprocess.Popen[bytes], factor: float, seconds: float) -> Run:
    """Each rate begins with a compacted history, so that earlier ones do not fill the quota."""
    assert generator.stdin and generator.stdout
    side.call(side.leader(), "kv/compaction", revision=side.revision(), physical=True)
    time.sleep(PAUSE_SECONDS)
    processes = {"members": side.processes(), "generator": [generator.pid]}
    before = {name: sum(map(meters.cpu_seconds, pids)) for name, pids in processes.items()}
    generator.stdin.write(f"{factor} {seconds}\n".encode())
    if not (line := generator.stdout.readline()):
        raise Failure("the load generator has failed; the reason stands above")
    run = json.loads(line)
    return run | {name: 100 * (sum(map(meters.cpu_seconds, pids)) - before[name]) / run["seconds"] for name, pids in processes.items()}


class Trials:
    """The search on one cluster."""

    def __init__(self, side: Members, cleanup: ExitStack) -> None:
        load_objects(side)
        command = [str(BUILD / "bin/kubeload"), *MIX.flags.split(), f"--connections={MIX.connections}", f"--ports={ports_from_leader(side)}", f"--tls={side.has_tls}"]
        self.generator = cleanup.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
        cleanup.callback(self.generator.kill)
        self.side, self.search = side, Search()
        self.passed: dict[float, Run] = {}

    def try_next(self, seconds: float) -> None:
        factor = self.search.factor
        run = try_rate(self.side, self.generator, factor, seconds)
        print(f"      {self.side.name:10} {factor * MIX_NODES:7,.0f} nodes: p99 {run['p99_us'] / 1000:.0f} ms, of events {run['event_p99_us'] / 1000:.0f} ms, "
              f"{run['errors']} errors, {run['members']:.0f} % + {run['generator']:.0f} % of a core", file=sys.stderr)
        has_passed = not run["errors"] and max(run["p99_us"], run["event_p99_us"]) < P99_MAX_US
        self.search.note(has_passed)
        if has_passed:
            self.passed[factor] = run

    def figures(self) -> Run:
        if not (factor := self.search.result()):
            return {"nodes": 0}
        best = self.passed[factor]
        return {"nodes": factor * MIX_NODES, "calls per second": best["calls"] / best["seconds"], "p99, ms": best["p99_us"] / 1000,
                "p99 of a watch event, ms": best["event_p99_us"] / 1000, "CPU, % of a core": best["members"], "generator's CPU, % of a core": best["generator"]}


def capacity(sides: list[Members], seconds: float) -> list[Run]:
    """`seconds` is the time of each rate. Several sides take turns, since the speed of a shared host drifts by more than two builds differ."""
    with ExitStack() as cleanup:
        searches = [Trials(side, cleanup) for side in sides]
        while unfinished := [each for each in searches if not each.search.is_complete()]:
            for each in unfinished:
                each.try_next(seconds)
    return [each.figures() for each in searches]
