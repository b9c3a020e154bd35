"""The runs of a comparison as Markdown. Each figure is the median of its rounds. No I/O."""
from statistics import median

from clusters import Run


def duration(microseconds: float) -> str:
    value, unit = (microseconds, "us") if microseconds < 999.5 else (microseconds / 1000, "ms")
    return f"{value:.{2 if value < 10 else 1 if value < 100 else 0}f} {unit}"


def number(value: float | None) -> str:
    return "" if value is None else f"{value:,.0f}" if value >= 100 else f"{round(value, 3):.3g}"


def ratio(ours: float, theirs: float) -> str:
    return f"{ours / theirs:#.3g}".rstrip(".") if theirs > 0 else "-"


def markdown(rows: list[list[str]]) -> str:
    """The first row is the head. Columns line up in a terminal too."""
    widths = [max(3, *map(len, column)) for column in zip(*rows)]
    rule = ["-" * widths[0]] + ["-" * (width - 1) + ":" for width in widths[1:]]
    lines = ([row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:])] for row in [rows[0], rule, *rows[1:]])
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


def select(runs: list[Run], **fields: object) -> list[Run]:
    return [run for run in runs if fields.items() <= run.items()]


def medians(runs: list[Run]) -> list[float]:
    return [median(run[field] for run in runs) for field in ("ops_per_s", "p50_us", "p99_us", "server_cpu_us_per_op")]


def figures(runs: list[Run]) -> list[str]:
    throughput, *times = medians(runs)
    each = [run["ops_per_s"] for run in runs]
    return [f"{throughput:,.0f}", *map(duration, times), f"{min(each):,.0f} to {max(each):,.0f}"]


def side_by_side(runs: list[Run]) -> str:
    rows = [["", "in flight", "", "per second", "p50", "p99", "server CPU/op", "per second, range"]]
    for workload, clients in dict.fromkeys((run["workload"], run["c"]) for run in select(runs, peer="etcd")):
        ours, theirs = (select(runs, peer=peer, workload=workload, c=clients) for peer in ("kvbus", "etcd"))
        rows += [[workload, str(clients), "kvbus", *figures(ours)],
                 ["", "", "etcd", *figures(theirs)],
                 ["", "", "ratio", *map(ratio, medians(ours), medians(theirs)), ""]]
    return markdown(rows)


def snapshots(runs: list[Run]) -> str:
    loaded = [run for run in select(runs, peer="kvbus", workload="put") if run["c"] > 1]
    return (f"kvbus completed a snapshot in {len(select(loaded, snapshot=True))} of its {len(loaded)} runs "
            "with many puts in flight.")


def fan_out(runs: list[Run]) -> str:
    load = "{watchers} watchers, {rate:,} puts/s of {vsize} bytes".format_map(runs[0])
    return markdown([["kvbus watch", "events/s", "p50", "p99", "server CPU/event", "events/s, range"],
                     [load, *figures(runs)]])


def failover(runs: list[Run]) -> str:
    rows = [["kvbus leader", "trials", "new leader", "next write", "next write, longest"]]
    for fault, name in (("kill", "kill -9"), ("stop", "silent (SIGSTOP)")):
        if trials := select(runs, fault=fault):
            leaders, writes = ([run[field] for run in trials] for field in ("new_leader_us", "next_write_us"))
            rows.append([name, str(len(trials)), *map(duration, (median(leaders), median(writes), max(writes)))])
    return markdown(rows)


def elections(runs: list[Run]) -> str:
    counts = [run["elections"] for run in runs if "elections" in run]
    return f"Elections in kvbus's {len(counts)} runs under load: {sum(counts)}."


def report(runs: list[Run]) -> str:
    parts = [side_by_side(runs), "Ratios are kvbus over etcd. " + snapshots(runs), elections(runs)]
    for workload, part in (("watch", fan_out), ("failover", failover)):
        if chosen := select(runs, workload=workload):
            parts.append(part(chosen))
    return "\n\n".join(parts)
