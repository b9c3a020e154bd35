"""A member's process, and a process together with its descendants, like a systemd unit."""
import os
import re
import signal
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Any


class Member(subprocess.Popen[bytes]):
    """A server's process, which records the exit statuses that the test has asked for or has waited for."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.expected_statuses: set[int] = set()

    def terminate(self) -> None:
        if self.poll() is None:
            self.expected_statuses.add(0)
        super().terminate()

    def kill(self) -> None:
        if self.poll() is None:
            self.expected_statuses.add(-signal.SIGKILL)
        super().kill()

    def wait(self, timeout: float | None = None) -> int:
        """The caller judges the status."""
        status = super().wait(timeout)
        self.expected_statuses.add(status)
        return status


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
