"""A burst on a busy link is worked off, and delays no other client for long."""
from overload.fixture import Load, ThreeMembers
from overload.resources import limit_links


class Burst(ThreeMembers):
    def burst(self, is_native):
        """The steady puts take 40 % of the leader's link, and the burst is 2 s of work."""
        self.start_cluster()
        limit_links(self, 40)
        endpoint = self.endpoint(self.follower, is_native)
        quiet = Load(endpoint, "mixed:10:6", timeout_ms=20_000)
        load = Load(endpoint, "rate:10:1", "rate:1000:0.05", "rate:10:5", value_bytes=100_000, timeout_ms=20_000).wait()
        self.assertEqual((load.failures(), quiet.wait().failures()), ({}, {}))

        sent = int(self.sh("tc -s class show dev lo | awk '/Sent/ { sum += $2 } END { print sum }'"))
        needed = 3 * 100_000 * load.outcomes()["ok"]  # to the leader, and from there to both followers
        self.assertLess(sent, 1.5 * needed, "writes were sent more than once")

    def test_through_etcds_api(self):
        self.burst(False)

    def test_natively(self):
        self.burst(True)
