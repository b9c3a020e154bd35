"""leader-priority. A member must be healthy for 15 s before it gets the leadership."""
import time

from harness.certificates import issue_authority, issue_host
from harness.cluster import wait_for
from witness.fixture import WitnessCase

WAIT_SECONDS = 15


class Preferred(WitnessCase):
    def flags_of(self, name):
        return [*super().flags_of(name), f"--leader-priority={5 if name == 'n3' else 0}"]

    def start_without_preferred_leader(self):
        issue_authority(self, "ca")
        issue_host(self, "peer")
        self.names = ["n1", "n2", "n3"]
        self.bootstrap(self.names[:2], absent=["n3"])
        self.run_member("n3", *self.first_start("n3", self.names))

    def term(self):
        return self.metric("n1", "kvbus_raft_term")


class Moves(Preferred):
    def test_leadership_moves_to_the_preferred_member_unless_an_operator_has_chosen(self):
        self.start_without_preferred_leader()
        wait_for(lambda: self.leader_first()[0] == "n3", self.logs)
        self.sh(f"{self.kvctl('n2')} move-leader n1")
        term = self.term()
        time.sleep(2 * WAIT_SECONDS + 5)  # The short leadership has doubled the wait.
        self.assertEqual((self.leader_first()[0], self.term()), ("n1", term))


class Restarts(Preferred):
    def test_a_preferred_member_that_restarts_causes_no_election(self):
        self.start_without_preferred_leader()
        term, end = self.term(), time.monotonic() + 3 * WAIT_SECONDS
        for restarts in range(1, 100):
            time.sleep(1 + restarts % 5)  # The member is healthy, but never for long enough.
            (self.kill if restarts % 2 else self.stop)("n3")
            self.start_members("n3")
            if time.monotonic() > end:
                break
        print(f"{restarts} restarts, {self.term() - term:.0f} elections")
        self.assertEqual(self.term(), term)
        wait_for(lambda: self.leader_first()[0] == "n3", self.logs)
