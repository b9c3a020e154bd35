"""Steal time: how long the host of a virtual machine kept its cores from it. It distorts every figure of a run."""
from pathlib import Path

TOLERABLE_SHARE = 0.02
STEAL = 7  # its column in /proc/stat, behind those of work and idleness


def cpu_ticks() -> list[int]:
    return [int(ticks) for ticks in Path("/proc/stat").read_text().split()[1:STEAL + 2]]


def report(before: list[int], after: list[int]) -> str:
    share = (after[STEAL] - before[STEAL]) / max(1, sum(after) - sum(before))
    advice = " The figures show the host's load too; measure again when it is quieter." if share > TOLERABLE_SHARE else ""
    return f"Steal time: {100 * share:.1f} % of the cores.{advice}"
