"""A rolling upgrade under writes from release 0.28.5, whose witness keeps no epochs, in each order of the three machines.

KVBUS_TEST_OLD_PROGRAMS names a directory with that release's programs, in place of the one that ctest builds.
"""
import os
from pathlib import Path

from conditions.forms import KvbusEtcdForm, wait_until_ready
from harness.cluster import BUILD, KVD
from witness.fixture import assert_has_keys, await_release, await_split, found_again, found_with_witness, leader_first, steady_writer

OLD_KVD = Path(os.environ.get("KVBUS_TEST_OLD_PROGRAMS", BUILD / "first_witness/build/bin")) / "kvd"


class Upgrade(KvbusEtcdForm):
    def setUp(self):
        if not OLD_KVD.exists():
            self.skipTest("release 0.28.5 is not built; ctest -R build_first_witness_release builds it")
        super().setUp()
        self.kvd = OLD_KVD
        found_with_witness(self)
        self.writers = {name: steady_writer(self, name) for name in self.names}

    def restart_with(self, shut_down, name):
        """The other machines serve meanwhile. The old release's /readyz ignores the witness, so this also waits for its release."""
        shut_down(name)
        for other in set(self.names) - {name}:
            self.writers[other].await_progress()
        self.start_members(name)
        wait_until_ready(self, name)
        await_release(self)

    def upgrade(self, *roles):
        """The roles are those at the start."""
        names = dict(zip(("leader", "follower", "witness"), (*leader_first(self), "w")))
        self.kvd = KVD
        for role in roles:
            self.restart_with(self.stop, names[role])
        self.restart_with(self.kill, leader_first(self)[0])
        keys = [key for writer in self.writers.values() for key in writer.finish()]
        for name in self.names:
            assert_has_keys(self, name, keys)
            self.assertNotIn("alarm SPLIT", self.log(name))

        # The witness has learnt which history it serves.
        found_again(self)
        await_split(self)

    def test_leader_follower_witness(self):
        self.upgrade("leader", "follower", "witness")

    def test_leader_witness_follower(self):
        self.upgrade("leader", "witness", "follower")

    def test_follower_leader_witness(self):
        self.upgrade("follower", "leader", "witness")

    def test_follower_witness_leader(self):
        self.upgrade("follower", "witness", "leader")

    def test_witness_leader_follower(self):
        self.upgrade("witness", "leader", "follower")

    def test_witness_follower_leader(self):
        self.upgrade("witness", "follower", "leader")
