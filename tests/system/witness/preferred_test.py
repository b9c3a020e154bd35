"""leader-priority. A member must be healthy for 15 s before it gets the leadership."""
import time

from conditions.forms import KvbusEtcdForm, kvctl_at
from harness.cluster import wait_for
from witness.fixture import leader_first, put

WAIT_SECONDS = 15
PRIORITY = "--leader-priority=5"


def start_without_preferred_leader(case):
    case.names = ["n1", "n2", "n3"]
    case.bootstrap(case.names[:2], "--leader-priority=0", absent=["n3"])
    case.run_member("n3", PRIORITY, *case.first_start("n3", case.names))


def term_of(case):
    return case.metric("n1", "kvbus_raft_term") or case.fail("n1 reports no term")


class Moves(KvbusEtcdForm):
    def test_leadership_moves_to_the_preferred_member_unless_an_operator_has_chosen(self):
        start_without_preferred_leader(self)
        wait_for(lambda: leader_first(self)[0] == "n3", self.logs)
        self.sh(f"{kvctl_at(self, 'n2')} move-leader n1")
        term = term_of(self)
        time.sleep(2 * WAIT_SECONDS + 5)  # The short leadership has doubled the wait.
        self.assertEqual((leader_first(self)[0], term_of(self)), ("n1", term))


class HalfConnected(KvbusEtcdForm):
    partitions = True

    def test_the_preferred_member_leads_only_once_it_hears_all_members(self):
        start_without_preferred_leader(self)
        leader, *followers = leader_first(self)
        self.links.cut(["n3"], set(followers) - {"n3"})
        time.sleep(WAIT_SECONDS + 7)  # The preferred member has been healthy for long enough.
        self.assertEqual(leader_first(self)[0], leader)
        for name in self.names:
            put(self, name, b"a")
        self.links.heal()
        wait_for(lambda: leader_first(self)[0] == "n3", self.logs)


class Restarts(KvbusEtcdForm):
    def test_a_preferred_member_that_restarts_causes_no_election(self):
        start_without_preferred_leader(self)
        term, end = term_of(self), time.monotonic() + 3 * WAIT_SECONDS
        for restarts in range(1, 100):
            time.sleep(1 + restarts % 5)  # The member is healthy, but never for long enough.
            (self.kill if restarts % 2 else self.stop)("n3")
            self.run_member("n3", PRIORITY)
            if time.monotonic() > end:
                break
        print(f"{restarts} restarts, {term_of(self) - term:.0f} elections")
        self.assertEqual(term_of(self), term)
        wait_for(lambda: leader_first(self)[0] == "n3", self.logs)
