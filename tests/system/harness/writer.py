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


def kvctl_shell(case, command, **options):
    """Starts `kvctl repl`, which is one C++ client. Returns a function that runs a line and checks its output."""
    shell = case.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0, **options))

    def run(line, expected):
        shell.stdin.write(f"{line}\n".encode())
        case.assertEqual(read_line(shell.stdout).decode().strip(), expected)
        return expected
    return run
