"""Fill a round's Observations. Each gets the round, and runs until its event is set."""
import select
import subprocess
import sys
import time
from pathlib import Path

from promises.audits import METRIC_AGE_SECONDS
from promises.observations import LogSample, Period

STANDS_IN = b"the witness stands in"
LOG_POLL_SECONDS, READ_PAUSE_SECONDS, SAMPLE_PAUSE_SECONDS = 0.05, 0.2, 1


def observe_stalls(played, stopped):
    command = [sys.executable, "-I", Path(__file__).with_name("stall_probe.py"), played.cluster.dir]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as probe:
        while not stopped.is_set():
            if select.select([probe.stdout], [], [], LOG_POLL_SECONDS)[0]:
                kind, *times = probe.stdout.readline().split()
                if kind == b"until":
                    played.seen.measured_until = float(times[0])
                else:
                    played.seen.stalls.append(Period(*map(float, times)))


def observe_stand_ins(played, stopped):
    """The metric would miss a stand-in that lasts less than a second."""
    offsets = {}
    while not stopped.wait(LOG_POLL_SECONDS):
        for path in played.cluster.dir.glob("*.log"):
            with path.open("rb") as log:
                log.seek(offsets.get(path, 0))
                lines = log.read().rpartition(b"\n")[0]
            offsets[path] = offsets.get(path, 0) + len(lines)
            played.seen.stand_ins.extend((time.monotonic(), f"{path.stem}: {line.decode()}") for line in lines.splitlines() if STANDS_IN in line)


def observe_logs(played, stopped):
    voters = played.cluster.voters_with_data
    while not stopped.wait(SAMPLE_PAUSE_SECONDS):
        if voters != played.cluster.voters_with_data:
            voters = played.cluster.voters_with_data
            stopped.wait(METRIC_AGE_SECONDS)  # A new voter's metrics may still be those of the learner that was catching up.
            continue
        start, samples = time.monotonic(), [played.cluster.metrics(name) for name in voters]
        if all(samples):
            played.seen.log_samples.append(LogSample(Period(start, time.monotonic()), max(each["raft_commit_index"] for each in samples),
                                                     [each["raft_durable_index"] for each in samples]))


def observe_reads(name, played, stopped):
    """A quiet client, which needs linearizable reads of this member while it belongs to the cluster."""
    cluster, waits_since = played.cluster, None
    while not stopped.wait(READ_PAUSE_SECONDS):
        if name != cluster.leaving and (client := cluster.clients.get(name)):
            waits_since = waits_since or time.monotonic()
            reply = client.attempt("Range", 10 * cluster.election_seconds, key=b"quiet")
            played.seen.unserved[name, waits_since] = time.monotonic()
            if isinstance(reply, dict):
                waits_since = None
