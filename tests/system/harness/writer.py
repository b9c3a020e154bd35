"""Writes in the background while a test does something else. An exception of the writer fails the test."""
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness.cluster import read_line, wait_for


class Writer:
    """Calls write(0), write(1) and so on. `write` returns the acknowledgement, or None for a failure that the test expects."""

    def __init__(self, case, write, pause=0):
        self.acknowledged, self.longest, self.stopping = [], 0.0, threading.Event()
        self.task = case.enterContext(ThreadPoolExecutor(1)).submit(self.run, write, pause)
        case.addCleanup(self.stopping.set)
        self.await_progress()

    def run(self, write, pause):
        number = 0
        while not self.stopping.wait(pause):
            began = time.monotonic()
            if (acknowledgement := write(number)) is not None:
                self.acknowledged.append(acknowledgement)
            self.longest, number = max(self.longest, time.monotonic() - began), number + 1

    def await_progress(self):
        goal = len(self.acknowledged) + 10
        wait_for(lambda: len(self.acknowledged) > goal or self.task.done(), lambda: "acknowledged writes")
        if self.task.done():
            self.task.result()

    def finish(self):
        """Checks that writes still succeed, stops, and returns all acknowledgements."""
        self.await_progress()
        self.stopping.set()
        self.task.result()
        return self.acknowledged


class KvctlShell(subprocess.Popen):
    """A running `kvctl repl`, which is one C++ client."""

    def __init__(self, command, **options):
        super().__init__(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0, **options)

    def run(self, line, expected):
        self.stdin.write(f"{line}\n".encode())
        answer = read_line(self.stdout).decode().strip()
        assert answer == expected, f"{line}: {answer}"
        return answer
