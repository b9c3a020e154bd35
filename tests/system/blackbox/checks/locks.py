"""Locks and elections: success means that the caller is first in the queue, and it stays so until it releases or its lease ends."""
import math
from itertools import combinations

RELEASES = ("unlock", "resign", "delete")  # Go's Mutex.Unlock() is a plain delete.


def queue_of(key):
    return key.rpartition("/")[0]


def is_first(state, call):
    queue = [kv for kv in state.values() if queue_of(kv.key) == queue_of(call.key)]
    first = min(queue, key=lambda kv: kv.create, default=None)
    return first is not None and (first.key, first.lease) == (call.key, call.lease) and call.token in (0, first.create)


def earliest_release(history, hold):
    """An earlier Unlock that is undecided counts, since it may be applied late, as in etcd. A Resign names the one term that it ends."""
    releases = [*history.undecided(*RELEASES), *(call for call in history.select(*RELEASES) if call.end > hold.start)]
    return min((call.start for call in releases if call.key == hold.key and call.at == hold.token), default=math.inf)


def check(history):
    holds = [(hold, earliest_release(history, hold)) for hold in history.select("lock", "campaign", "mutex")]
    for hold, released in holds:
        during = range(history.revision_before(hold.start), history.revision_after(hold.end) + 1)
        held = [revision for revision in during if is_first(history.states[revision], hold)]
        if not held:
            yield f"success without the lock: the caller is not first in {during} for {hold}"
            continue
        lost = next((revision for revision in range(held[-1], history.last + 1) if hold.key not in history.states[revision]), None)
        if lost and lost != history.lease_ends.get(hold.lease) and history.first_seen(lost) <= released:
            yield f"a holder's key vanished at revision {lost}, without an unlock or the end of its lease: {hold}"
    for (one, one_released), (other, other_released) in combinations(holds, 2):
        both = max(one.end, other.end)
        if queue_of(one.key) == queue_of(other.key) and one.lease != other.lease and both < min(one_released, other_released):
            if all(history.lease_ends.get(hold.lease, math.inf) > history.revision_after(both) for hold in (one, other)):
                yield f"two holders with live leases: {one} and {other}"
