"""The leader loses its links to the other member and to the witness."""
import time

from conditions.forms import KvbusEtcdForm
from witness.fixture import assert_has_keys, found_with_witness, leader_first, put


class Links(KvbusEtcdForm):
    partitions = True

    def test_a_lock_becomes_free_while_the_leader_serves_alone(self):
        found_with_witness(self)
        leader, follower = leader_first(self)
        self.kill(follower)
        put(self, leader, b"a")
        self.links.cut(["w"])
        client = self.client(leader)
        for lease, seconds in ((1, 3), (2, 600)):
            client.LeaseGrant(ID=lease, TTL=seconds)
            client.Lock(name=b"lock", lease=lease)
        self.assertEqual(client.LeaseTimeToLive(ID=1)["TTL"], "-1")

    def test_a_leader_that_has_missed_the_witness_too_leaves_the_follower_able_to_take_over(self):
        """The leader's link fails, carries only the witness's traffic for a moment, and then dies. The leader's term outlasts all that."""
        found_with_witness(self, flags=["--heartbeat-interval=100", "--election-timeout=4000"])
        leader, follower = leader_first(self)
        put(self, leader, b"a")
        self.links.cut([leader], [follower])
        to_witness = self.links.cut([leader], ["w"])
        time.sleep(1)  # more than four heartbeats
        self.links.heal(to_witness)
        time.sleep(2)  # TCP retransmits, and the leader hears the witness.
        self.links.cut([leader])
        assert_has_keys(self, follower, [b"a"])
