"""Imposes the selected condition on the members of one cluster. The processes NAME and NAME.* make up member NAME."""
import itertools
import signal
import subprocess
import threading
import time
import unittest
from collections.abc import Callable, Iterable
from pathlib import Path

from harness.conditions import CONDITION
from harness.network import Links
from harness.processes import signal_unit, unreclaimable_bytes

OUTAGE_SECONDS, OUTAGE_PERIOD_SECONDS = 3, 15
TICK_SECONDS = 0.02


class Surroundings:
    def __init__(self, directory: Path, processes: dict[str, subprocess.Popen[bytes]], slow_disk: Path, partitions: bool) -> None:
        self._directory, self._processes, self._slow_disk = directory, processes, slow_disk
        assert not CONDITION.flush_ms or slow_disk.exists(), f"{slow_disk} is missing; build the target preload_slow_disk"
        if CONDITION.memory_mib:
            self._describe_memory_limit()
        self.links = Links() if partitions or CONDITION.needs_private_network else None
        self._members: list[str] = []
        self._failures: list[str] = []
        self._turns = itertools.count()
        self._undo_outage: Callable[[], None] | None = None
        self._outage_began = time.monotonic()
        self._lock, self._closed = threading.RLock(), threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        if CONDITION.memory_mib or CONDITION.has_outages:
            self._thread.start()

    def close(self) -> None:
        """Fails if a member has exceeded its memory."""
        self._closed.set()
        if self._thread.is_alive():
            self._thread.join()
        if self.links:
            self.links.close()
        assert not self._failures, "\n".join(self._failures)

    def add(self, member: str, ports: Iterable[int]) -> None:
        with self._lock:
            if member not in self._members:
                self._members.append(member)
            if self.links:
                self.links.add(member, ports)
            if CONDITION.flush_ms:
                self._delay_flushes(member, CONDITION.flush_ms)

    def member_of(self, process: str) -> str | None:
        member = process.partition(".")[0]
        return member if member in self._members else None

    def prefix(self, process: str) -> list[str]:
        """The words before the command of this process. Each of them execs the next, so the pid stays the same."""
        words: list[str] = []
        if not (member := self.member_of(process)):
            return words
        if self.links:
            words += ["setpriv", f"--regid={self.links.groups[member]}", "--keep-groups"]
        if CONDITION.heartbeat_ms:
            words += ["env", f"KVD_HEARTBEAT_INTERVAL={CONDITION.heartbeat_ms}ms", f"KVD_ELECTION_TIMEOUT={CONDITION.election_ms}ms"]
        if CONDITION.flush_ms:
            words += ["env", f"LD_PRELOAD={self._slow_disk}", f"KVBUS_TEST_SYNC_DELAY={self._directory / member}.delay"]
        if CONDITION.memory_mib:
            words += ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /sys/fs/cgroup && exec "$@"', str(self._directory / "cgroup")]
        return words

    def begin_outage(self) -> None:
        """Stalls the next member's disk or cuts all links, if the condition has outages. They also recur by themselves."""
        with self._lock:
            self._end_outage()
            self._outage_began = time.monotonic()
            if CONDITION.flush_ms and self._members:
                member = self._members[next(self._turns) % len(self._members)]
                self._delay_flushes(member, 1000 * OUTAGE_SECONDS)
                self._undo_outage = lambda: self._delay_flushes(member, CONDITION.flush_ms)
            elif CONDITION.loses_quorum and self.links:
                heal, cuts = self.links.heal, self.links.cut(self._members, self._members)
                self._undo_outage = lambda: heal(cuts)

    def _end_outage(self) -> None:
        if self._undo_outage:
            self._undo_outage()
        self._undo_outage = None

    def _delay_flushes(self, member: str, milliseconds: int) -> None:
        draft = self._directory / f"{member}.delay.new"
        draft.write_text(str(milliseconds))
        draft.rename(draft.with_suffix(""))

    def _describe_memory_limit(self) -> None:
        """Members see these files in place of the machine's cgroups, in a mount namespace of their own."""
        if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
            raise unittest.SkipTest("a mount namespace needs root")
        (self._directory / "cgroup/memory").mkdir(parents=True)
        for file in ("memory.max", "memory/memory.limit_in_bytes"):
            (self._directory / "cgroup" / file).write_text(f"{CONDITION.memory_mib << 20}\n")

    def _enforce_memory_limit(self) -> None:
        for member in self._members:
            processes = [process for name, process in self._processes.copy().items() if self.member_of(name) == member]
            if (used := sum(map(unreclaimable_bytes, processes))) > CONDITION.memory_mib << 20:
                self._failures.append(f"{member} was killed: it used {used >> 20} MiB, and its limit is {CONDITION.memory_mib} MiB")
                for process in processes:
                    signal_unit(process, signal.SIGKILL)

    def _run(self) -> None:
        try:
            while not self._closed.wait(TICK_SECONDS):
                with self._lock:
                    if CONDITION.memory_mib:
                        self._enforce_memory_limit()
                    age = time.monotonic() - self._outage_began
                    if age > OUTAGE_PERIOD_SECONDS:
                        self.begin_outage()
                    elif age > OUTAGE_SECONDS:
                        self._end_outage()
        except Exception as error:
            self._failures.append(f"the fixture stopped imposing the condition: {error!r}")
