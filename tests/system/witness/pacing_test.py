"""A member that answers and advances sets the writers' pace. The witness stands in only for one that does not."""
import time

from catch_up.fixture import revision_at
from conditions.forms import KvbusEtcdForm, wait_until_ready
from harness.bulk_writer import BulkWriter
from harness.cluster import wait_for
from harness.writer import Writer
from overload.resources import limit_links
from witness.fixture import STALL_MS, SlowDisks, assert_has_keys, await_release, found_with_witness, leader_first, put

FLOOD_SECONDS = 8
SLOW_SYNC_MS = 500


class BusyLink(KvbusEtcdForm):
    partitions = True

    def setUp(self):
        super().setUp()
        found_with_witness(self)
        self.leading, self.follower = leader_first(self)
        limit_links(self, 20)

    def test_a_flood_at_the_leader_fails_no_call_at_the_follower(self):
        client = self.client(self.follower)
        quiet = Writer(self, lambda _: (client.Put(key=b"quiet"), client.Range(key=b"quiet")), pause=0.05)
        flood = BulkWriter(self, self.leading)
        time.sleep(FLOOD_SECONDS)  # The flood must outlast several election timeouts.
        self.assertGreater(len(flood.stop()), 30, "the flood has not filled the link")
        quiet.finish()

    def check_takeover_after(self, writer):
        keys = writer.wait()
        time.sleep(2)  # On a busy machine the follower may have been silent just now. The link carries a quarter of the import in this time.
        self.kill(self.leading)
        assert_has_keys(self, self.follower, keys)

    def test_the_follower_takes_over_after_an_import(self):
        self.check_takeover_after(BulkWriter(self, self.leading, count=200))

    def test_the_follower_takes_over_after_large_values_from_one_writer(self):
        self.check_takeover_after(BulkWriter(self, self.leading, in_flight=1, value_bytes=1_400_000, count=15))

    def test_a_stopping_leader_waits_for_a_follower_that_catches_up(self):
        self.stop(self.follower)
        keys = BulkWriter(self, self.leading, count=100).wait()  # The link carries them in 4 s.
        self.run_member(self.follower, wait=False)
        # The leader knows of the return only from a reply, after which it sends the first keys.
        follower = self.client(self.follower)
        wait_for(lambda: revision_at(follower) > 1, self.logs)
        self.assertLess(revision_at(follower), len(keys), "the follower has caught up already")
        self.stop(self.leading)
        assert_has_keys(self, self.follower, keys)


class SlowFollower(SlowDisks, KvbusEtcdForm):
    partitions = True  # as BusyLink, which shares the process

    def setUp(self):
        super().setUp()
        found_with_witness(self)
        self.leading, self.follower = leader_first(self)

    def test_slow_syncs_set_the_pace_and_the_follower_takes_over(self):
        self.delay_syncs(self.follower, SLOW_SYNC_MS)
        began = time.monotonic()
        keys = BulkWriter(self, self.leading, in_flight=1, value_bytes=100, count=8).wait()
        # A busy machine may delay some syncs beyond the election timeout.
        self.assertGreater(time.monotonic() - began, 3 * SLOW_SYNC_MS / 1000, "the writes have not waited for the follower")
        wait_until_ready(self, self.follower)
        self.kill(self.leading)
        self.delay_syncs(self.follower, 0)
        assert_has_keys(self, self.follower, keys)

    def test_a_member_is_not_ready_while_the_witness_stands_in_for_it(self):
        self.delay_syncs(self.follower, STALL_MS)
        put(self, self.leading, b"a")
        wait_for(lambda: "[-]witness" in self.page(self.follower, "/readyz")[1], lambda: f"{self.page(self.follower, '/readyz')}{self.logs()}")
        self.assertEqual([self.page(name, "/readyz/witness")[0] for name in (self.follower, self.leading)], [503, 200])
        self.assertNotIn("[-]witness", self.page(self.follower, "/readyz?exclude=witness")[1])
        self.delay_syncs(self.follower, 0)
        await_release(self)
        wait_until_ready(self, self.follower)
