"""What the servers have used so far, as the kernel counts it."""
import re
import time
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from clusters import Side, output_of


class Thread(NamedTuple):
    name: str  # PROCESS/THREAD
    cpu_seconds: float
    wake_ups: int
    written_bytes: int

    def since(self, earlier: "Thread | None") -> "Thread":
        if not earlier:
            return self
        return Thread(self.name, self.cpu_seconds - earlier.cpu_seconds, self.wake_ups - earlier.wake_ups, self.written_bytes - earlier.written_bytes)


def field(file: Path, name: str) -> int:
    return int(file.read_text().partition(f"\n{name}:")[2].split()[0])


def process_tree(pid: int) -> list[int]:
    """The process and its descendants, whichever thread started them."""
    pids = [pid]
    for task in Path(f"/proc/{pid}/task").iterdir():
        with suppress(FileNotFoundError, ProcessLookupError):
            for child in (task / "children").read_text().split():
                pids += process_tree(int(child))
    return pids


def threads(pids: list[int]) -> dict[int, Thread]:
    """The living threads of these processes, by id."""
    found = {}
    for process in (Path(f"/proc/{pid}") for pid in pids):
        for task in (process / "task").iterdir():
            with suppress(FileNotFoundError, ProcessLookupError):
                found[int(task.name)] = Thread("/".join((each / "comm").read_text().strip() for each in (process, task)),
                                               int((task / "schedstat").read_text().split()[0]) / 1e9,
                                               field(task / "status", "voluntary_ctxt_switches"), field(task / "io", "write_bytes"))
    return found


def proportional_bytes(pid: int) -> int:
    """Resident memory, with each shared page divided among its users."""
    return field(Path(f"/proc/{pid}/smaps_rollup"), "Pss") << 10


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
    return field(Path(f"/proc/{pid}/io"), "write_bytes")


def read(side: Side, leader: str) -> dict[str, float]:
    nodes = side.cluster.nodes
    return {"leader_bytes": sent_bytes(nodes[leader].pid), "disk_bytes": written_bytes(nodes[leader].pid),
            "cpu": sum(cpu_seconds(process.pid) for process in nodes.values()),
            "loopback_bytes": loopback_bytes(), "seconds": time.monotonic()}
