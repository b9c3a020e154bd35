"""A burst on a busy link is worked off, a flood of small calls is refused, and neither fails another client."""
import json

from harness.cluster import IS_SANITIZED
from overload.fixture import MEMBERS, Load, OverloadCase
from overload.resources import limit_links, share_one_core


class Burst(OverloadCase):
    def burst(self, is_native):
        """The steady puts take 40 % of the leader's link, and the burst is 2 s of work."""
        self.start_cluster()
        limit_links(self, 20 * (MEMBERS - 1))
        endpoint = self.endpoint(self.follower, is_native)
        quiet = Load(endpoint, "mixed:10:6", timeout_ms=20_000)
        load = Load(endpoint, "rate:10:1", "rate:1000:0.05", "rate:10:5", value_bytes=100_000, timeout_ms=20_000).wait()
        self.assertEqual((load.failures(), quiet.wait().failures()), ({}, {}))

        sent = int(self.sh("tc -s class show dev lo | awk '/Sent/ { sum += $2 } END { print sum }'"))
        needed = MEMBERS * 100_000 * load.outcomes()["ok"]  # to the leader, and from there to all followers
        self.assertLess(sent, 1.5 * needed, "writes were sent more than once")

    def test_through_etcds_api(self):
        self.burst(False)

    def test_natively(self):
        self.burst(True)


class Flood(OverloadCase):
    def test_small_calls_are_refused_at_their_headers_and_not_applied(self):
        pinned = share_one_core(self, 2)
        self.start_cluster(prefix=lambda name: pinned)
        endpoint = self.endpoint(self.leading)
        if not IS_SANITIZED:  # A sanitizer slows the member enough.
            self.sh(f"renice -n 8 $(ls /proc/{self.nodes[self.leading].pid}/task)")
        applied = Load(endpoint, "parallel:500:2", timeout_ms=60_000).wait().outcomes()["ok"]
        capacity = applied / 2
        rate = 6 * capacity + 3000  # However slow a member is, it resets streams only beyond 250 refusals a second.
        quiet = Load(endpoint, "mixed:10:4", timeout_ms=60_000)
        flood = Load(endpoint, f"rate:{rate}:4", connections=8, timeout_ms=60_000).wait()
        self.assertEqual(quiet.wait().failures(), {})
        self.assertEqual(flood.failures().keys(), {"status 8", "status 8 by reset"})
        revision = json.loads(self.ctl(self.leading, "get absent -w json"))["header"]["revision"]
        self.assertEqual(revision, 1 + applied + flood.outcomes()["ok"] + (quiet.outcomes()["ok"] + 1) // 2)
