"""A call for a lock during an outage that outlasts the longest timeout of a write."""
import signal
import time

from etcd_member.fixture import MemberCase
from harness.cluster import wait_for
from harness.processes import signal_unit
from limits.fixture import begin, encoded, outcome_of


class LongOutage(MemberCase):
    def test_a_lock_does_not_fail_while_its_key_may_still_be_written(self):
        self.bootstrap_three()
        self.m1.LeaseGrant(ID=1, TTL=600)
        for name in ("m2", "m3"):
            signal_unit(self.nodes[name], signal.SIGSTOP)
        lock = begin(self.m1, "Lock", encoded("Lock", name=b"lock", lease=1))
        time.sleep(65)  # the outage
        for name in ("m2", "m3"):
            signal_unit(self.nodes[name], signal.SIGCONT)
        has_succeeded = outcome_of(lock) == "ok"
        wait_for(lambda: isinstance(self.m1.attempt("Put", key=b"other"), dict), self.logs)
        self.assertEqual("lock/1" in self.keys("m1"), has_succeeded)
