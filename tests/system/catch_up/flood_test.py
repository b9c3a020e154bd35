"""A member that is behind catches up, although a flood would use the leader's whole link, or that member's whole disk, for ever."""
from catch_up.fixture import revision_at
from conditions.forms import answer, wait_until_ready
from harness.bulk_writer import BulkWriter
from harness.cluster import IS_SANITIZED, wait_for
from overload.fixture import OverloadCase, names_of
from overload.resources import limit_link_to, limit_links
from witness.fixture import SlowDisks, assert_has_keys, is_released

LINK_MEGABITS = 80
BACKLOG_PUTS = 100  # 10 MB


class FloodCase(OverloadCase):
    clients_wait_for_ready = True

    def await_puts(self, flood, count):
        goal = len(flood.acknowledged) + count
        wait_for(lambda: len(flood.acknowledged) >= goal, lambda: f"the flood's puts{self.logs()}")

    def assert_follower_keeps_up(self, flood, lag_puts_max):
        follower, leader = self.client(self.follower), self.client(self.leading)
        for _ in range(3):
            self.await_puts(flood, 5 * BACKLOG_PUTS)
            wait_for(lambda: revision_at(follower) + lag_puts_max > revision_at(leader), lambda: f"the follower to keep up{self.logs()}")
        flood.stop()


class EndlessFlood(FloodCase):
    def test_a_learner_is_promoted(self):
        self.start_cluster(names=names_of(3))
        learner_url = self.peer_url("m4")
        limit_links(self, LINK_MEGABITS)
        flood = BulkWriter(self, self.leading)
        self.await_puts(flood, BACKLOG_PUTS)
        client = self.client(self.leading)
        learner = int(answer(self, client, "MemberAdd", peerURLs=[learner_url], isLearner=True)["member"]["ID"])
        self.run_member("m4", *self.first_start("m4", self.ports), "--initial-cluster-state=existing", wait=False)
        if IS_SANITIZED:  # A slow start leaves a large backlog, to which the writers may add three times as much.
            self.wait_for_log("m4", "the members are")
            for _ in range(3 * len(flood.acknowledged) // BACKLOG_PUTS):
                self.await_puts(flood, BACKLOG_PUTS)
        self.eventually(f"etcdctl --endpoints {self.endpoint(self.leading)} member promote {learner:x}")
        wait_until_ready(self, "m4")
        self.await_puts(flood, BACKLOG_PUTS)
        assert_has_keys(self, "m4", flood.stop())

    def test_a_member_that_never_failed_keeps_up_behind_a_narrow_link(self):
        self.start_cluster(names=names_of(3))
        limit_link_to(self, self.follower, LINK_MEGABITS)
        flood = BulkWriter(self, self.leading, keys=BACKLOG_PUTS, rate=2 * LINK_MEGABITS * 1e6 / 8 / 100_000)
        self.assert_follower_keeps_up(flood, 2 * BACKLOG_PUTS)

    def test_a_member_returns_beside_a_witness(self):
        self.start_cluster(names=names_of(2))
        limit_links(self, LINK_MEGABITS)
        self.kill(self.follower)
        BulkWriter(self, self.leading, count=BACKLOG_PUTS).wait()
        # Without a follower, nothing but this rate bounds the backlog. It is three times what the link carries.
        flood = BulkWriter(self, self.leading, rate=3 * LINK_MEGABITS * 1e6 / 8 / 100_000)
        self.launch(self.follower)
        wait_for(lambda: all(is_released(self, name) for name in self.names), lambda: f"the follower to catch up{self.logs()}")
        wait_until_ready(self, self.follower)
        self.await_puts(flood, BACKLOG_PUTS)
        self.await_roles()
        self.kill(self.leading)
        assert_has_keys(self, self.follower, flood.stop())


class SlowFollower(SlowDisks, FloodCase):
    def test_a_member_that_never_failed_keeps_up_with_a_slow_disk(self):
        """With syncs of 250 ms, it stores at most 16 MB a second."""
        self.start_cluster(names=names_of(3))
        self.delay_syncs(self.follower, 250)
        self.assert_follower_keeps_up(BulkWriter(self, self.leading, keys=BACKLOG_PUTS, rate=6 * BACKLOG_PUTS), 2 * BACKLOG_PUTS)
