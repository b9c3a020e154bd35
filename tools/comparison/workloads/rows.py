"""The workloads of `tools/compare --workloads`, and the figure that each is judged by. No I/O."""
from collections.abc import Callable
from typing import NamedTuple

from clusters import Run


class Figure(NamedTuple):
    unit: str
    of: Callable[[Run], float]


class Row(NamedTuple):
    figure: Figure
    flags: str = ""  # of workload.go
    connections: int = 3
    is_encrypted: bool = False
    through: str = "all"  # the nodes that get the load: all, leader or follower
    round_trip: float = 0
    warm_up: float = 3  # seconds; it includes the first keep-alive of each lease


CPU = Figure("CPU, % of a core", lambda run: 100 * run["cpu"] / run["seconds"])

ROWS = {
    "idle cluster": Row(CPU),
    "idle traffic": Row(Figure("bytes per heartbeat", lambda run: run["loopback_bytes"] / run["heartbeats"])),
    "Kubernetes, 5,000 nodes": Row(
        CPU, "--kinds=leases:5000:470:500:3,pods:10000:10000:100:3,minions:5000:8000:17:3,events:10000:700:100:0 "
             "--idle-watches=162 --gets=0.13", connections=30, is_encrypted=True),
    "service registry": Row(CPU, "--leases=10000 --kinds=services:1000:200:20:100", connections=100, warm_up=11),
    "10,000 leases": Row(CPU, "--leases=10000", warm_up=11),
    "10 leases": Row(Figure("KB written a minute", lambda run: 0.06 * run["disk_bytes"] / run["seconds"]), "--leases=10 --ttl=10", warm_up=5),
    "50,000 idle watches": Row(CPU, "--idle-watches=50000"),
    "10,000 watchers of one prefix": Row(Figure("CPU per event, us", lambda run: 1e6 * run["cpu"] / run["events"]),
                                         "--kinds=config:1:256:2:10000", connections=100),
    "6 watchers at a follower": Row(Figure("leader's KB per write", lambda run: run["leader_bytes"] / 1000 / run["calls"]),
                                    "--kinds=pods:100:10000:100:6", through="follower"),
    "page of 100 MB": Row(Figure("CPU, ms", lambda run: 1000 * run["cpu"] / run["calls"]),
                          "--kinds=pods:10000:10000:0:0 --list=pods", connections=1, through="follower"),
    "write of 1 MB, 20 ms away": Row(Figure("ms", lambda run: run["p50_us"] / 1000),
                                     "--kinds=large:1:1000000:1:0", connections=1, through="leader", round_trip=0.02),
}
