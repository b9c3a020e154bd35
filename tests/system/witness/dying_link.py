"""The leader's link loses 30 % of its packets, and then dies at the worst moment. Counts the trials in which the cluster then waits for that leader.

No design wins every trial. KVBUS_TEST_TRIALS sets their number.
"""
import os
import time

from conditions.forms import KvbusEtcdForm
from witness.fixture import assert_has_keys, await_release, found_with_witness, leader_first, steady_writer

TRIALS = int(os.environ.get("KVBUS_TEST_TRIALS", 20))
LOSS_PERCENT, LOSS_SECONDS = 30, 8
STAND_IN_SECONDS = 0.3  # A shorter stand-in does not count as the worst moment.
TAKEOVER_SECONDS = 8  # four of the longest election timeouts


def holds_within(seconds, condition):
    deadline = time.monotonic() + seconds
    while not (holds := condition()) and time.monotonic() < deadline:
        time.sleep(0.02)
    return holds


class DyingLink(KvbusEtcdForm):
    partitions = True

    def has_lasting_stand_in(self):
        def is_released():
            return not self.metric("w", "kvbus_witness_stands_in")
        return not holds_within(STAND_IN_SECONDS, is_released)

    def is_trial_lost(self):
        leader, follower = leader_first(self)
        client = self.client(follower)
        self.links.set_loss(leader, LOSS_PERCENT)
        holds_within(LOSS_SECONDS, lambda: self.metric(follower, "kvbus_raft_is_leader") or self.has_lasting_stand_in())
        self.links.cut([leader])
        serves = holds_within(TAKEOVER_SECONDS, lambda: isinstance(client.attempt("Put", 1, key=b"probe"), dict))
        self.links.set_loss(leader, 0)
        self.links.heal()
        return not serves

    def test_the_cluster_recovers_with_all_writes_after_each_trial(self):
        found_with_witness(self)
        writers = [steady_writer(self, name) for name in self.names]
        lost = 0
        for _ in range(TRIALS):
            lost += self.is_trial_lost()
            for writer in writers:
                writer.await_progress()
            await_release(self)
        print(f"in {lost} of {TRIALS} trials, the cluster waited for the member whose link had died")
        assert_has_keys(self, "n1", [key for writer in writers for key in writer.finish()])
