"""The witness refuses members that have lost or rolled back their directories, and a record that it lacks is an alarm."""
from conditions.forms import KvbusEtcdForm
from harness.cluster import wait_for
from witness.fixture import (STALL_MS, SlowDisks, assert_has_keys, await_finding, await_release, await_split, count_keys, findings, found_again,
                             found_with_witness, leader_first, move_leader, put)


class AnotherHistory(KvbusEtcdForm):
    def setUp(self):
        super().setUp()
        found_with_witness(self)
        put(self, "n1", b"original")

    def kill_members(self):
        for name in self.names:
            self.kill(name)

    def test_members_that_start_empty_serve_nothing_until_their_directories_return(self):
        found_again(self)
        await_split(self)
        self.kill_members()
        self.sh("for n in n1 n2; do rm -r $n.etcd; mv $n.original $n.etcd; done")
        self.start_members(*self.names)
        await_release(self)
        self.kill("n1")
        assert_has_keys(self, "n2", [b"original"])

    def test_emptying_the_witness_accepts_the_new_history(self):
        found_again(self)
        await_split(self)
        self.kill("w")
        self.sh("rm -r w.etcd")
        self.run_member("w", *self.first_start("w", self.ports), "--initial-witness=w")
        put(self, "n1", b"new")
        await_release(self)
        self.kill("n1")
        assert_has_keys(self, "n2", [b"new"])

    def test_members_that_were_rolled_back_and_boot_before_the_witness_raise_split(self):
        """Both histories usually reach the same term, in which the records have the same serial numbers."""
        self.kill_members()
        self.sh("for n in n1 n2; do cp -a $n.etcd $n.copy; done")
        self.start_members(*self.names)
        leader, follower = leader_first(self)
        self.kill(follower)
        put(self, leader, b"undone")  # The witness has acknowledged a record of this history.
        self.stop_all()
        self.sh("for n in n1 n2; do rm -r $n.etcd; mv $n.copy $n.etcd; done")
        self.start_members(*self.names)
        self.assertEqual(count_keys(self, "n1"), 1)
        self.run_member("w", wait=False)
        await_split(self)


class MissingRecord(SlowDisks, KvbusEtcdForm):
    def test_a_record_that_the_witness_does_not_store_is_an_alarm(self):
        found_with_witness(self)
        leader = leader_first(self)[1]
        self.delay_syncs("w", STALL_MS)
        move_leader(self, leader)  # Each term needs a record.
        self.await_metric(leader, "kvbus_witness_lacks_record", lambda value: value == 1)
        await_finding(self, leader, f"{leader} has the alarm WITNESS")
        put(self, leader, b"a")
        self.delay_syncs("w", 0)
        await_release(self)
        wait_for(lambda: not any("WITNESS" in finding for finding in findings(self, leader)), lambda: f"the end of {findings(self, leader)}")
