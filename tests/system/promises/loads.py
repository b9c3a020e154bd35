"""Choices of load. Each gets the round and a random stream, and returns a context in which it runs without end, on a bounded set of keys."""
import subprocess
from contextlib import contextmanager
from functools import partial
from itertools import count

from promises.choices import needs
from promises.layouts import older_member

VALUE_BYTES_MAX = 1536 * 1024
IMPORTERS, IMPORTED_VALUE_BYTES = 30, 100_000
CALLS_IN_FLIGHT = 500
TXN_OPS, DELETED_VALUE_BYTES = 128, 1000


def endpoints(played, random):
    """Returns a function that gives a load's member: as with a real client, the same one while it runs."""
    position = random.randrange(60)

    def member():
        running = [name for name in played.api.members if name in played.cluster.nodes] or played.api.members
        return running[position % len(running)]
    return member


def overwrite(played, member, keys, value, stopped):
    for number in count():
        if stopped.is_set():
            return
        played.ledger.write(member(), "Put", [dict(key=keys[number % len(keys)], value=value)], stopped)


def steady(played, _):
    """The users of the black-box test."""
    return played.running_users()


def import_(played, random):
    member, value = endpoints(played, random), random.randbytes(IMPORTED_VALUE_BYTES)
    keys_each = max(1, played.ledger.scale_bytes // (IMPORTERS * IMPORTED_VALUE_BYTES))
    return played.running(partial(overwrite, played, member, [b"kept/import/%d/%d" % (importer, number) for number in range(keys_each)], value)
                          for importer in range(IMPORTERS))


def largest_values(played, random):
    """As deploy/CONFIGURATION.md demands, a value reaches all followers and a joining member within half an election timeout."""
    cluster, member, largest = played.cluster, endpoints(played, random), VALUE_BYTES_MAX
    if cluster.megabits:
        largest = min(largest, int(cluster.megabits * 125_000 * cluster.election_seconds / 2 / len(cluster.clients)))
    return played.running(partial(overwrite, played, member, [b"kept/large/%d" % size], random.randbytes(size))
                          for size in (largest, random.randrange(largest)))


def many_calls(played, random):
    member, requests = endpoints(played, random), [dict(key=b"kept/small/%d" % number, value=bytes(256)) for number in range(CALLS_IN_FLIGHT)]

    def call(stopped):
        while not stopped.wait(random.uniform(0.5, 1.5)):
            played.ledger.write(member(), "Put", requests, stopped)
    return played.running([call])


def large_delete(played, random):
    member, value, ledger = endpoints(played, random), random.randbytes(DELETED_VALUE_BYTES), played.ledger

    def fill_and_delete(stopped):
        while not stopped.is_set():
            for batch in range(ledger.scale_bytes // (3 * TXN_OPS * DELETED_VALUE_BYTES)):
                puts = [dict(request_put=dict(key=b"doomed/%d/%d" % (batch, number), value=value)) for number in range(TXN_OPS)]
                if not stopped.is_set():
                    ledger.write(member(), "Txn", [dict(success=puts)], stopped)
            ledger.write(member(), "DeleteRange", [dict(key=b"doomed/", range_end=b"doomed0")], stopped)
            ledger.compact()
            stopped.wait(random.uniform(1, 3))
    return played.running([fill_and_delete])


@needs(lambda plan: older_member not in plan.choices)
@contextmanager
def off_site_copy(played, _):
    """The uploader finds the members that replace the first ones by itself."""
    cluster = played.cluster
    recipient = cluster.sh("kvctl offsite keygen offsite.key").strip()
    with (cluster.dir / "uploader.log").open("ab") as log, subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", "kvctl", f"--endpoints={cluster.endpoints}", "offsite", "copy", "copy", f"--recipient={recipient}", "--interval=2s"],
            stderr=log, cwd=cluster.dir, env=cluster.env) as uploader:
        try:
            yield
        finally:
            uploader.kill()


LOADS = [steady, import_, largest_values, many_calls, large_delete, off_site_copy]
