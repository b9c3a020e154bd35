"""A returning follower that reads the log is sent little more than it has missed."""
from catch_up.fixture import PUTS_PER_MEGABYTE, count_bytes_to, revision_at
from etcd_api.fixture import revision_of
from harness.bulk_writer import BulkWriter
from harness.cluster import wait_for
from overload.fixture import OverloadCase, names_of
from overload.resources import lift_link_limits, limit_links
from witness.fixture import ask

STATE_MEGABYTES, MISSED_MEGABYTES = 60, 40
LINK_MEGABITS = 10  # until the leader's snapshot is complete, so that the follower still reads then


class TrafficCase(OverloadCase):
    clients_wait_for_ready = True

    def write_state(self, members):
        self.start_cluster("--snapshot-log-bytes=0", names=names_of(members))
        BulkWriter(self, self.leading, count=STATE_MEGABYTES * PUTS_PER_MEGABYTE).wait()
        self.await_roles()

    def write_without_follower(self):
        self.late = self.client(self.follower)
        BulkWriter(self, self.leading, count=MISSED_MEGABYTES * PUTS_PER_MEGABYTE).wait()
        self.goal = revision_of(ask(self, self.leading, "Range", key=b"a"))
        self.sent_bytes = count_bytes_to(self, self.follower)

    def check_traffic(self):
        wait_for(lambda: revision_at(self.late) == self.goal, self.logs)
        megabytes = self.sent_bytes() / 1e6
        print(f"the follower had missed {MISSED_MEGABYTES} MB, and was sent {megabytes:.1f} MB")
        self.assertGreater(megabytes, MISSED_MEGABYTES, "the count is incomplete")
        self.assertLessEqual(megabytes, 1.2 * MISSED_MEGABYTES)


class ToTheFormerLeader(TrafficCase):
    """The new leader has never had an acknowledgement from that member."""

    def test_beside_a_witness(self):
        self.write_state(2)
        self.kill(self.leading)
        self.leading, self.follower = self.follower, self.leading
        wait_for(lambda: self.leads(self.leading), self.logs)
        self.write_without_follower()
        self.launch(self.follower)
        self.check_traffic()


class ToAFollower(TrafficCase):
    def setUp(self):
        super().setUp()
        self.write_state(3)
        self.left_at = revision_of(ask(self, self.follower, "Range", key=b"a"))
        self.stop(self.follower)
        self.write_without_follower()

    def test_from_an_idle_leader(self):
        self.launch(self.follower)
        self.check_traffic()

    def test_while_the_leader_takes_a_snapshot(self):
        limit_links(self, LINK_MEGABITS)
        self.launch(self.follower)
        wait_for(lambda: revision_at(self.late) > self.left_at, self.logs)
        known = self.log_length(self.leading)
        self.background("backup", f"kvctl --endpoints {self.endpoint(self.leading, True)} --command-timeout 60s snapshot save backup")
        self.wait_for_log(self.leading, "has taken a snapshot", known)
        self.assertLess(revision_at(self.late), self.goal)
        lift_link_limits(self)
        self.check_traffic()
