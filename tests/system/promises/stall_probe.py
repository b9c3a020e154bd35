"""stall_probe.py DIRECTORY: prints the start and the end of each stall of a core, of that directory's disk, or of a member that the caller runs.

A line `until TIME` says that all stalls before that time are printed.
It ends with its standard input. It is a process, because a thread of the test would wait for the interpreter's lock.
"""
import os
import select
import sys
import threading
import time
from collections import deque
from contextlib import suppress
from pathlib import Path

TICK_SECONDS = 0.02
REPORTED_SECONDS = 0.05
WINDOW_TICKS = 3
SCHEDULER_TICK_SECONDS = 0.1


def watch_core(core):
    os.sched_setaffinity(0, {core})
    while True:
        due = time.monotonic() + TICK_SECONDS
        time.sleep(TICK_SECONDS)
        yield due, time.monotonic()


def watch_disk(directory):
    file = os.open(Path(directory, "probe"), os.O_WRONLY | os.O_CREAT)
    while True:
        time.sleep(5 * TICK_SECONDS)
        start = time.monotonic()
        os.pwrite(file, b"x", 0)
        os.fdatasync(file)
        yield start, time.monotonic()


def seconds_in_run_queue(parent):
    """By thread, for the members among the children of `parent`. Threads of a lower priority are meant to wait."""
    seconds = {}
    for child in Path(f"/proc/{parent}/task/{parent}/children").read_text().split():
        with suppress(OSError):
            if Path(f"/proc/{child}/comm").read_text() != "kvbus-etcd\n":
                continue
            for thread in os.listdir(f"/proc/{child}/task"):
                if os.getpriority(os.PRIO_PROCESS, int(thread)) > os.getpriority(os.PRIO_PROCESS, parent):
                    continue
                with open(f"/proc/{child}/task/{thread}/schedstat", "rb", 0) as file:
                    seconds[thread] = int(file.read(100).split()[1]) / 1e9
    return seconds


def watch_run_queues(parent):
    """The scheduler wakes a sleeper such as watch_core() in time, even while a busy member starves."""
    samples = deque(maxlen=WINDOW_TICKS)
    while True:
        time.sleep(SCHEDULER_TICK_SECONDS)
        samples.append(latest := seconds_in_run_queue(parent))
        waited = max((seconds - samples[0].get(thread, seconds) for thread, seconds in latest.items()), default=0)
        now = time.monotonic()
        yield now - waited, now


def report(watcher, measured_until):
    for start, end in watcher:
        if end - start >= REPORTED_SECONDS:
            os.write(1, f"{watcher.__name__} {start} {end}\n".encode())
        measured_until[watcher] = end


def main(directory):
    watchers = [watch_disk(directory), watch_run_queues(os.getppid()), *map(watch_core, os.sched_getaffinity(0))]
    measured_until = dict.fromkeys(watchers, 0)
    for watcher in watchers:
        threading.Thread(target=report, args=[watcher, measured_until], daemon=True).start()
    while not select.select([0], [], [], SCHEDULER_TICK_SECONDS)[0]:
        os.write(1, f"until {min(measured_until.values())}\n".encode())


if __name__ == "__main__":
    main(sys.argv[1])
