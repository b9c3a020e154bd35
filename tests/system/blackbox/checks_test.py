"""The checks accept a correct history and its legal variations, and notice each falsification."""
import unittest
from dataclasses import replace
from random import Random

from blackbox.checks import CHECKS
from blackbox.coverage import MINIMUM, shortfall
from blackbox.faults import KINDS, schedule
from blackbox.history import COMPACTED, FUTURE, NO_LEASE, OK, UNKNOWN, Call, History, KeyValue, Notice, Outage, Watch

A1, A2, B = KeyValue("data/a", 2, 2, 1, "x"), KeyValue("data/a", 3, 2, 2, "y"), KeyValue("data/b", 3, 3, 1, "y")
LOG = {2: (A1,), 3: (A2, B), 4: (KeyValue("data/b", 4),),
       5: (KeyValue("leases/1", 5, 5, 1, "", 1),), 6: (KeyValue("leases/2", 6, 6, 1, "", 2),),
       7: (KeyValue("locks/0/1", 7, 7, 1, "", 1),), 8: (KeyValue("locks/0/2", 8, 8, 1, "", 2),),
       9: (KeyValue("locks/0/1", 9),), 10: (KeyValue("leases/2", 10), KeyValue("locks/0/2", 10))}
NOTICES = [Notice(2, 2, ((A1, None),)), Notice(4, 3, ((A2, A1), (B, None))), Notice(8, 4, ((LOG[4][0], B),)), Notice(41, 10)]


def call(start, kind, **fields):
    return Call(kind, start=start, end=start + 1, **fields)


CALLS = dict(
    put=call(1, "put", key="data/a", value="x", revision=2, wrote=True),
    swap=call(3, "swap", key="data/a", second_key="data/b", value="y", at=2, revision=3, wrote=True),
    get=call(5, "get", key="data/", revision=3, kvs=(A2, B)),
    delete=call(7, "delete", key="data/b", revision=4, wrote=True, kvs=(B,)),
    grant1=call(9, "grant", lease=1, ttl=600), mark1=call(11, "put", key="leases/1", lease=1, revision=5, wrote=True),
    grant2=call(13, "grant", lease=2, ttl=15), mark2=call(15, "put", key="leases/2", lease=2, revision=6, wrote=True),
    lock1=call(17, "lock", key="locks/0/1", lease=1), while_held=call(19, "get", key="none", revision=8),
    unlock=call(21, "unlock", key="locks/0/1", lease=1), lock2=call(22, "lock", key="locks/0/2", lease=2),
    renew=call(24, "renew", lease=2), handed_over=call(26, "get", key="none", revision=9),
    expired=call(40, "get", key="locks/", revision=10),
    compact=call(42, "compact", at=3), too_old=call(44, "get", key="data/", at=2, outcome=COMPACTED))


def history(log=LOG, notices=NOTICES, outages=(), **changes):
    """A change is a new call, a dictionary of changed fields, or None to remove the call."""
    calls = CALLS | {name: replace(CALLS[name], **change) if isinstance(change, dict) else change for name, change in changes.items()}
    return History(1, log, [each for each in calls.values() if each], [Watch("n1", "data/", 2, notices)], list(outages))


def cancelled(after, compact_revision, time=50):
    return [*NOTICES[:after], Notice(time, 10, cancelled=True, compact_revision=compact_revision)]


LOST_REPLY = dict(outcome=UNKNOWN, revision=0, wrote=False, kvs=())

# Client 1 holds a Mutex. Its Unlock times out at n3 and succeeds elsewhere. It locks again, and client 3 waits behind it.
FIRST, AGAIN, WAITER = (KeyValue(f"mutex/{lease}", revision, revision, 1, "", lease) for lease, revision in ((1, 11), (1, 13), (3, 14)))
MUTEX = dict(
    log=LOG | {11: (FIRST,), 12: (KeyValue("mutex/1", 12),), 13: (AGAIN,), 14: (WAITER,)}, outages=[Outage("n3", 51.5, 60)],
    enqueue=call(50, "enqueue", key="mutex/1", lease=1, revision=11, wrote=True, kvs=(FIRST,)), hold=call(50, "mutex", key="mutex/1", lease=1),
    abandoned=call(52, "delete", key="mutex/1", member="n3", outcome=UNKNOWN),
    repeated=call(54, "delete", key="mutex/1", revision=12, wrote=True, kvs=(FIRST,)),
    enqueue_again=call(56, "enqueue", key="mutex/1", lease=1, revision=13, wrote=True, kvs=(AGAIN,)),
    hold_again=call(56, "mutex", key="mutex/1", lease=1),
    enqueue_waiter=call(58, "enqueue", key="mutex/3", lease=3, revision=14, wrote=True, kvs=(AGAIN,)))
# The abandoned Unlock is applied after the partition, so client 3 gets the Mutex too.
LATE_UNLOCK = MUTEX | dict(log=MUTEX["log"] | {15: (KeyValue("mutex/1", 15),)}, second_hold=Call("mutex", key="mutex/3", lease=3, start=58, end=63),
                           waited=call(62, "get", key="mutex/", revision=15, kvs=(WAITER,)))


class Checks(unittest.TestCase):
    def accepts(self, **changes):
        self.assertEqual([violation for check in CHECKS.values() for violation in check(history(**changes))], [])

    def finds(self, check, text, **changes):
        self.assertIn(text, "\n".join(CHECKS[check](history(**changes))))

    def test_the_correct_history(self):
        self.accepts()

    def test_reads(self):
        old = dict(revision=2, kvs=(A1,))
        self.finds("keys", "stale", get=old)
        self.finds("keys", "stale", get=old, swap=LOST_REPLY)  # only the watch has seen the write
        self.accepts(get=dict(old, serializable=True))
        self.accepts(get=dict(old, start=3.5))
        self.accepts(get=dict(at=2, kvs=(A1,)))
        self.finds("keys", "wrong reply", get=dict(kvs=(A2,)))
        self.finds("keys", "wrong reply", get=dict(at=2))
        self.finds("keys", "stale", get=dict(revision=4, kvs=(A2,)))  # it sees a delete that has not begun
        self.finds("keys", "future", too_old=dict(at=5, outcome=FUTURE))

    def test_writes(self):
        self.finds("keys", "lost write", extra=call(50, "put", key="data/a", revision=11, wrote=True))
        self.finds("keys", "wrong reply", swap=dict(at=1))
        self.finds("keys", "wrong reply", extra=call(5, "swap", key="data/a", at=3, revision=3, kvs=(A2,)))
        self.finds("keys", "two writes", extra=replace(CALLS["put"]))
        self.finds("keys", "no watch delivered revision 4", log={revision: LOG[revision] for revision in LOG if revision != 4})

    def test_unknown_outcomes(self):
        again = LOG | {11: (KeyValue("data/a", 11, 2, 3, "x"),)}
        self.accepts(put=LOST_REPLY, swap=LOST_REPLY, delete=LOST_REPLY, never=call(1, "put", key="data/c", outcome=UNKNOWN))
        self.accepts(log=again, late=call(0, "put", key="data/a", value="x", outcome=UNKNOWN))
        self.finds("keys", "no call explains revision 11", log=again, put=LOST_REPLY)
        self.finds("keys", "no call explains revision 4", delete=dict(LOST_REPLY, start=9))
        self.finds("keys", "no call explains revision 5", mark1=dict(LOST_REPLY, outcome=NO_LEASE))

    def test_events(self):
        first, second, third, _ = NOTICES
        halves = [second._replace(events=(event,)) for event in second.events]
        for notices in ([second], [first, third], [first, first], [first, *halves], [first, second, first]):
            self.finds("watches", "gap, repeat or split", notices=notices)
        without_previous = second._replace(events=((A2, None), (B, None)))
        self.finds("watches", "previous value", notices=[first, without_previous])
        self.accepts(notices=[first, without_previous._replace(time=50)])

    def test_progress(self):
        for notices in ([NOTICES[0], Notice(4, 3)], [*NOTICES, Notice(42, 9)], [*NOTICES[:3], Notice(9, 10)]):
            self.finds("watches", "wrong progress", notices=notices)

    def test_cancellations(self):
        self.accepts(notices=cancelled(0, 3))
        self.accepts(notices=cancelled(1, 4))
        for notices in (cancelled(0, 0), cancelled(0, 5), cancelled(2, 3), cancelled(0, 3, time=30)):
            self.finds("watches", "unjustified", notices=notices)

    def test_leases(self):
        self.finds("leases", "ended early", grant2=dict(ttl=20))
        self.accepts(grant2=dict(ttl=20), renew=dict(outcome=UNKNOWN))
        self.accepts(grant2=dict(ttl=20), revoke=call(30, "revoke", lease=2, outcome=UNKNOWN))
        self.finds("leases", "ended early", grant2=dict(ttl=20), revoke=call(50, "revoke", lease=2, outcome=UNKNOWN))
        self.finds("leases", "ended early", extra=call(30, "inspect", lease=1, outcome=NO_LEASE))
        self.finds("leases", "revived", extra=call(50, "renew", lease=2))
        self.finds("leases", "revived", extra=call(20, "revoke", lease=2))
        self.finds("leases", "outlive", log=LOG | {10: LOG[10][:1]})

    def test_locks(self):
        for unlock in (None, dict(start=30, end=31), dict(start=15, end=16)):
            self.finds("locks", "vanished at revision 9", unlock=unlock)
            self.finds("locks", "two holders", unlock=unlock)
        self.accepts(unlock=dict(start=15, end=16, outcome=UNKNOWN))
        self.accepts(unlock=dict(kind="revoke"), log=LOG | {9: (KeyValue("leases/1", 9), *LOG[9])})
        self.finds("locks", "success without the lock", lock2=dict(start=17, end=18))
        self.finds("locks", "success without the lock", extra=call(30, "lock", key="locks/0/1", lease=1))

    def test_a_mutex(self):
        self.accepts(**MUTEX)
        self.assertEqual(history(**MUTEX).relocks(), [MUTEX["enqueue_again"]])
        self.finds("keys", "wrong reply", **MUTEX | dict(enqueue_waiter=replace(MUTEX["enqueue_waiter"], kvs=(WAITER,))))
        self.finds("locks", "success without the lock", **MUTEX, early=call(58, "mutex", key="mutex/3", lease=3))
        self.accepts(**MUTEX | dict(log=MUTEX["log"] | {15: (KeyValue("leases/1", 15), KeyValue("mutex/1", 15))}, revoke=call(61, "revoke", lease=1)))

    def test_only_an_unlock_that_may_have_left_its_member_applies_late(self):
        self.finds("locks", "two holders", **LATE_UNLOCK)
        self.finds("locks", "vanished at revision 15", **LATE_UNLOCK)
        self.finds("keys", "no call explains revision 15", **LATE_UNLOCK)
        for outage in (Outage("n2", 51.5, 60), Outage("n3", 52.5, 60), Outage("n3", 51.5, 52.5)):
            self.accepts(**LATE_UNLOCK | dict(outages=[outage]))

    def test_a_stranded_put_never_applies(self):
        late = dict(log=LOG | {11: (KeyValue("data/a", 11, 2, 3, "x"),)}, late=call(1, "put", key="data/a", value="x", member="n3", outcome=UNKNOWN))
        self.accepts(**late)
        self.finds("keys", "no call explains revision 11", **late, outages=[Outage("n3", 0, 3)])

    def test_elections(self):
        campaign = dict(kind="campaign", token=7)
        self.accepts(lock1=campaign, unlock=dict(kind="resign", at=7))
        self.finds("locks", "vanished", lock1=campaign, unlock=dict(kind="resign", at=3, outcome=UNKNOWN))
        self.finds("locks", "success without the lock", lock1=dict(campaign, token=6))

    def test_compaction(self):
        for revision in (2, 3):
            self.finds("compaction", "already compacted", extra=call(50, "compact", at=revision))
            self.accepts(extra=call(50, "compact", at=revision, outcome=COMPACTED))
        self.finds("compaction", "already compacted", too_old=dict(outcome=OK))
        self.accepts(compact=dict(outcome=UNKNOWN))
        self.finds("compaction", "already compacted", compact=dict(outcome=UNKNOWN), extra=call(50, "get", at=2))
        self.finds("compaction", "nobody has compacted", too_old=dict(at=3))
        self.finds("compaction", "nobody has compacted", compact=dict(outcome=COMPACTED), too_old=None)

    def test_a_round_must_do_enough(self):
        self.assertEqual(shortfall(History(1)), dict(MINIMUM))
        self.assertEqual(shortfall(history(put=LOST_REPLY))["writes"], MINIMUM["writes"] - 4)
        self.assertNotIn("expiries", shortfall(history()))

    def test_the_seed_decides_the_schedule_which_has_every_fault(self):
        one, same, other = (list(schedule(Random(seed), 3)) for seed in (1, 1, 2))
        self.assertEqual(one, same)
        self.assertNotEqual(one, other)
        self.assertEqual({kind for step in one for kind, _ in step.faults}, set(KINDS))
