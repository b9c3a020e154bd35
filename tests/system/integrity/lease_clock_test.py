"""The lease clock pauses while the leader hears no quorum, and runs while keep-alives can succeed."""
import time

from etcd_api.fixture import b64
from etcd_member.fixture import NAMES, MemberCase
from harness.cluster import BOUNDS_SPEED, SLOW_DISK, wait_for


class LeaseClock(MemberCase):
    partitions = True

    def has_key(self, name):
        return "kvs" in self.call("kv/range", {"key": b64("k")}, node=name)

    def bootstrap_with_slowable_disks(self):
        """A new member converts its log once, in about ten syncs, and may be ready before that. Its first write may still precede the conversion."""
        self.env |= {"LD_PRELOAD": str(SLOW_DISK), "KVBUS_TEST_SYNC_DELAY": "delay"}
        self.bootstrap(NAMES)
        for _ in range(2):
            self.put("converted", "", node="m1")

    def test_a_lease_outlasts_a_cut_that_is_longer_than_its_ttl(self):
        self.bootstrap(NAMES, "--heartbeat-interval=100", "--election-timeout=5000")
        leader, follower, _ = sorted(NAMES, key=lambda name: -self.metric(name, "etcd_server_is_leader"))
        self.assertEqual(self.call("lease/grant", {"TTL": 3}, node=follower)["TTL"], "8")
        kvctl = f"kvctl --endpoints ipc://{self.dir}/{follower}.etcd/kvbus.run/root"
        lease = self.sh(f"{kvctl} lease grant 3").split()[1]
        self.sh(f"{kvctl} put k v --lease {lease}; {kvctl} lease keep-alive --once {lease}")
        self.background("renewer", f"{kvctl} lease keep-alive {lease}")
        self.links.cut([leader])
        time.sleep(3.2)  # The cut must outlast the TTL.
        self.links.heal()
        self.put("after", "", node=follower)
        self.assertTrue(self.has_key(follower))

    def test_an_abandoned_lease_ends_in_time_on_slow_disks(self):
        self.bootstrap_with_slowable_disks()
        (self.dir / "delay").write_text("700")
        began, puts = time.monotonic(), []
        lease = self.call("lease/grant", {"TTL": 5}, node="m1")["ID"]
        self.call("kv/put", {"key": b64("k"), "lease": lease}, node="m1")
        wait_for(lambda: puts.append(self.put("other", "", node="m1")) or not self.has_key("m1"), self.logs)
        self.assertGreater(time.monotonic() - began, 5)
        self.assertLessEqual(len(puts), 5 / 0.7)  # Each takes a sync.
        if BOUNDS_SPEED:
            self.assertLess(time.monotonic() - began, 10)

    def test_a_lease_outlasts_a_stall_of_all_disks(self):
        self.bootstrap_with_slowable_disks()
        client = self.client("m1")
        (self.dir / "delay").write_text("3000")
        lease = int(client.LeaseGrant(TTL=2)["ID"])
        (self.dir / "delay").unlink()
        self.assertEqual(client.LeaseKeepAlive(ID=lease).get("TTL"), "2")
