"""After a clean stop, any member that has all writes can serve with the witness."""
from conditions.forms import KvbusEtcdForm, wait_until_ready
from harness.bulk_writer import BulkWriter
from witness.fixture import SlowDisks, assert_has_keys, assert_waits_for, found_with_witness, leader_first, put


class Shutdown(KvbusEtcdForm):
    """Both members stop, and the one that stopped last does not boot again."""

    def setUp(self):
        super().setUp()
        found_with_witness(self)
        put(self, "n1", b"a")

    def stop_and_await_stand_in(self, name):
        self.stop(name)
        self.await_metric("w", "kvbus_witness_stands_in", bool)

    def check_that_the_first_serves(self, first, last):
        self.stop_and_await_stand_in(first)
        self.stop(last)
        self.start_members(first)
        put(self, first, b"b")
        assert_has_keys(self, first, [b"a", b"b"])

    def test_the_follower_stops_first(self):
        self.check_that_the_first_serves(*reversed(leader_first(self)))

    def test_the_leader_stops_first(self):
        self.check_that_the_first_serves(*leader_first(self))

    def test_a_write_between_the_stops_makes_the_first_wait(self):
        last, first = leader_first(self)
        self.stop_and_await_stand_in(first)
        put(self, last, b"b")
        self.stop(last)
        self.run_member(first, wait=False)
        assert_waits_for(self, last, first)
        self.start_members(last)
        assert_has_keys(self, first, [b"a", b"b"])


class RollingRestart(SlowDisks, KvbusEtcdForm):
    def test_the_leader_may_crash_once_the_follower_is_ready(self):
        """The follower returns with slow syncs, so it applies entries well before they are on its disk."""
        found_with_witness(self)
        leader, follower = leader_first(self)
        self.stop(follower)
        keys = BulkWriter(self, leader, value_bytes=100, count=200).wait()
        self.delay_syncs(follower, 500)
        self.run_member(follower, wait=False)
        wait_until_ready(self, follower)
        self.kill(leader)
        self.delay_syncs(follower, 0)
        assert_has_keys(self, follower, keys)
