"""What the servers have used so far, as the kernel counts it."""
import re
import time
from pathlib import Path

from clusters import Side, output_of


def cpu_seconds(pid: int) -> float:
    process_clock = ~pid << 3 | 2  # clock_getcpuclockid, which Python lacks
    return time.clock_gettime(process_clock)


def loopback_bytes() -> int:
    """With the TCP and IP headers, and of all processes of the machine."""
    line = next(line for line in Path("/proc/net/dev").read_text().splitlines() if line.strip().startswith("lo:"))
    return int(line.partition(":")[2].split()[0])


def sent_bytes(pid: int) -> int:
    """The payload of the process's open TCP connections."""
    sockets = output_of(Path("ss"), "--tcp", "--info", "--numeric", "--processes", "--oneline")
    return sum(map(int, re.findall(rf"pid={pid},.*\bbytes_acked:(\d+)", sockets)))


def written_bytes(pid: int) -> int:
    counters = dict(line.split(": ") for line in Path(f"/proc/{pid}/io").read_text().splitlines())
    return int(counters["write_bytes"])


def read(side: Side, leader: str) -> dict[str, float]:
    nodes = side.cluster.nodes
    return {"leader_bytes": sent_bytes(nodes[leader].pid), "disk_bytes": written_bytes(nodes[leader].pid),
            "cpu": sum(cpu_seconds(process.pid) for process in nodes.values()),
            "loopback_bytes": loopback_bytes(), "seconds": time.monotonic()}
