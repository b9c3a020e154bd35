"""A lease never ends early, never returns, and takes all of its keys with it. Clients grant each id once, and use it after the reply."""
import math

from blackbox.history import NO_LEASE, OK, UNKNOWN


def check_lease(history, grant):
    calls = [call for call in history.calls if call.lease == grant.lease]
    ended = history.lease_ends.get(grant.lease, math.inf)
    gone = min([history.first_seen(ended), *(call.end for call in calls if call.outcome == NO_LEASE or (call.kind, call.outcome) == ("revoke", OK))])
    is_revoked = any(call.kind == "revoke" and call.outcome in (OK, UNKNOWN) and call.start < gone for call in calls)
    for call in calls:
        if call.outcome == OK and call.kind in ("renew", "inspect", "put", "lock", "campaign") and call.start > gone:
            yield f"revived: it was gone at {gone}, before {call}"
        elif call.outcome == OK and call.kind in ("grant", "renew") and gone < call.start + grant.ttl and not is_revoked:
            yield f"ended early: its TTL is {grant.ttl} s, and it was gone {gone - call.start:.3f} s after {call}"
    if ended <= history.last:
        later = (kv for revision in range(ended + 1, history.last + 1) for kv in history.log.get(revision, ()) if kv.version)
        if left := {kv for kv in (*history.states[ended].values(), *later) if kv.lease == grant.lease}:
            yield f"keys outlive its end at revision {ended}: {left}"


def check(history):
    for grant in history.select("grant"):
        yield from (f"lease {grant.lease}: {violation}" for violation in check_lease(history, grant))
