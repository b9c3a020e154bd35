"""What the clients saw in one round. Pure.

Keys are relative to the round's prefix: data/N for plain keys, locks/N/LEASE for the server's queues, mutex/LEASE for the queue that
clients keep as Go's concurrency.Mutex does, and leases/LEASE for a marker that only the end of its lease deletes.
Times are seconds on one monotonic clock, taken before a request is sent and after a reply has arrived.
"""
import math
from bisect import bisect_left, bisect_right
from dataclasses import dataclass, field
from functools import cached_property
from itertools import accumulate
from typing import NamedTuple

# A call with the outcome UNKNOWN may take effect at any time after its start, or never; but see History.is_stranded().
OK, UNKNOWN, COMPACTED, FUTURE, NO_LEASE = "ok", "unknown", "compacted", "future revision", "lease not found"
WRITES = ("put", "delete", "swap", "enqueue")
BURST_KEY = "data/burst"


class KeyValue(NamedTuple):
    """Version 0 stands for a deletion."""
    key: str
    mod: int
    create: int = 0
    version: int = 0
    value: str = ""
    lease: int = 0


@dataclass
class Call:
    """The kind `enqueue` is the transaction of Go's Mutex.Lock(), and `mutex` is the whole of a successful Lock(), which is no request."""
    kind: str  # get, put, delete, swap, enqueue, mutex, compact, grant, renew, inspect, revoke, lock, campaign, unlock or resign
    key: str = ""  # a prefix for get; the caller's key in the queue for locks and elections
    second_key: str = ""  # swap writes both keys
    value: str = ""
    at: int = 0  # the revision to read, to compact, or to compare with
    serializable: bool = False
    lease: int = 0
    ttl: int = 0
    member: str = ""
    is_repeat: bool = False
    start: float = 0
    end: float = 0
    outcome: str = OK
    error: str = ""
    revision: int = 0  # of the reply's header, for reads and writes
    wrote: bool = False
    kvs: tuple[KeyValue, ...] = ()  # what it read, replaced or deleted
    token: int = 0  # the revision at which a campaign's key was created


class Notice(NamedTuple):
    """A reply to a watch: events with their previous values, a cancellation, or else progress."""
    time: float
    revision: int
    events: tuple[tuple[KeyValue, KeyValue | None], ...] = ()
    cancelled: bool = False
    compact_revision: int = 0


@dataclass
class Watch:
    member: str
    prefix: str
    first: int
    notices: list[Notice] = field(default_factory=list)


@dataclass
class Outage:
    """The member reported no leader before `start` and after `end`, and no packet of another member reached it in between."""
    member: str
    start: float
    end: float = math.inf


@dataclass
class History:
    """`log` has the changes of each revision after `base`, as the first watch reported them. The checks verify it against everything else.

    The queries are cached, so they are for a finished round."""
    base: int
    log: dict[int, tuple[KeyValue, ...]] = field(default_factory=dict)
    calls: list[Call] = field(default_factory=list)
    watches: list[Watch] = field(default_factory=list)
    outages: list[Outage] = field(default_factory=list)

    def select(self, *kinds, outcomes=(OK,)):
        return [call for call in self.calls if call.kind in kinds and call.outcome in outcomes]

    def is_stranded(self, call):
        """The call began and ended at a member without a leader, so it never takes effect. In etcd too, any other call may apply late."""
        return any(outage.member == call.member and outage.start < call.start and call.end < outage.end for outage in self.outages)

    def undecided(self, *kinds):
        """The calls that may or may not have taken effect."""
        return [call for call in self.select(*kinds, outcomes=(UNKNOWN,)) if not self.is_stranded(call)]

    def leaderless_member(self):
        """While the round runs, the member whose outage has not ended, or None."""
        return next((outage.member for outage in self.outages if outage.end == math.inf), None)

    def relocks(self):
        """The transactions of Mutex.Lock() that followed a stranded Unlock. That Unlock would delete their key if it were sent."""
        unlocks = [call for call in self.select("delete", outcomes=(UNKNOWN,)) if self.is_stranded(call)]
        return [call for call in self.select("enqueue") if any(unlock.key == call.key and unlock.end < call.start for unlock in unlocks)]

    @cached_property
    def last(self):
        return max(self.log, default=self.base)

    @cached_property
    def states(self):
        states = {self.base: {}}
        for revision in range(self.base + 1, self.last + 1):
            states[revision] = states[revision - 1]
            if changes := self.log.get(revision):
                changed = states[revision - 1] | {kv.key: kv for kv in changes}
                states[revision] = {key: kv for key, kv in changed.items() if kv.version}
        return states

    @cached_property
    def lease_ends(self):
        """The revision at which each lease lost its marker."""
        return {kv.lease: revision for revision in range(self.last, self.base, -1) for key, kv in self.states[revision - 1].items()
                if key.startswith("leases/") and key not in self.states[revision]}

    @cached_property
    def _sightings(self):
        pairs = sorted([(-math.inf, self.base), *((call.end, call.revision) for call in self.calls),
                        *((notice.time, kv.mod) for watch in self.watches for notice in watch.notices for kv, _ in notice.events)])
        return [time for time, _ in pairs], list(accumulate((revision for _, revision in pairs), max))

    def revision_before(self, time):
        """The cluster had at least this revision at that time."""
        times, revisions = self._sightings
        return revisions[bisect_left(times, time) - 1]

    @cached_property
    def _linearizable(self):
        """The starts of the calls in order, and for each the lowest revision from that call on."""
        pairs = sorted((call.start, call.revision) for call in self.select("get", *WRITES) if not call.serializable)
        lowest = accumulate((revision for _, revision in reversed(pairs)), min, initial=self.last)
        return [start for start, _ in pairs], list(lowest)[::-1]

    def revision_after(self, time):
        """The cluster had at most this revision at that time."""
        starts, revisions = self._linearizable
        return revisions[bisect_right(starts, time)]

    def first_seen(self, revision):
        """The revision was committed before this time."""
        times, revisions = self._sightings
        index = bisect_left(revisions, revision)
        return times[index] if index < len(times) else math.inf

    @cached_property
    def _compactions(self):
        return self.select("compact", outcomes=(OK, UNKNOWN))

    def compacted_at_most(self, time):
        return max([self.base, *(call.at for call in self._compactions if call.start < time)])
