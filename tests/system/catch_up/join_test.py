"""A new member joins, although the member that answers it first has missed its announcement."""
from conditions.forms import answer, wait_until_ready
from harness.cluster import wait_for
from overload.fixture import OverloadCase, names_of


class BesideALaggingMember(OverloadCase):
    clients_wait_for_ready = True

    def test_a_learner_joins(self):
        self.start_cluster(names=names_of(3))
        learner_url = self.peer_url("m4")
        lag = self.links.cut([self.follower], self.others)
        self.assertIn("member", answer(self, self.client(self.leading), "MemberAdd", peerURLs=[learner_url], isLearner=True))

        # The client of the new member stays with the first connection that it gets.
        detour = self.links.cut(["m4"], self.others)
        flags = self.first_start("m4", [self.follower, *self.others, "m4"])
        self.run_member("m4", *flags, "--initial-cluster-state=existing", wait=False)
        self.wait_for_log("m4", "to join")
        self.await_leaderless(self.follower)
        self.links.heal(detour)

        wait_for(lambda: "member m4 joins" in self.log("m4") or self.nodes["m4"].poll() is not None, self.logs)
        self.assertIn("member m4 joins", self.log("m4"))
        self.links.heal(lag)
        wait_until_ready(self, self.follower)
        self.await_ready("m4")
