"""A process together with its descendants, like a systemd unit."""
import os
import re
import subprocess
from contextlib import suppress
from pathlib import Path


def _read(pid: int, file: str) -> str:
    """Returns an empty string if the process has ended."""
    try:
        return Path(f"/proc/{pid}/{file}").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return ""


def unit_of(process: subprocess.Popen[bytes]) -> list[int]:
    pids = [process.pid] if process.poll() is None else []
    for pid in pids:
        pids += map(int, _read(pid, f"task/{pid}/children").split())
    return pids


def signal_unit(process: subprocess.Popen[bytes], number: int) -> list[int]:
    """Signals the main process first, as systemd does. Returns the pids."""
    pids = unit_of(process)
    for pid in pids:
        with suppress(ProcessLookupError):
            os.kill(pid, number)
    return pids


def has_ended(pid: int) -> bool:
    """A zombie holds its ports and file locks until its last thread has ended."""
    status = _read(pid, "status")
    return not status or "State:\tZ" in status and "Threads:\t1\n" in status


def unreclaimable_bytes(process: subprocess.Popen[bytes]) -> int:
    return sum(int(kibibytes) << 10 for pid in unit_of(process) for kibibytes in re.findall(r"Rss(?:Anon|Shmem):\s+(\d+)", _read(pid, "status")))
