"""Unattended reboots under writes, beside a distant witness. KVBUS_TEST_REBOOTS sets their number."""
import os
import time

from conditions.forms import KvbusEtcdForm, wait_until_ready
from witness.fixture import SlowDisks, assert_has_keys, found_with_witness, put, steady_writer

REBOOTS = int(os.environ.get("KVBUS_TEST_REBOOTS", 4))
ROUND_TRIP_MS = 300
REBOOTS_PER_WITNESS_REBOOT = 3
BOOT_SYNC_MS = 100  # A machine that boots has a busy disk.


class Reboots(SlowDisks, KvbusEtcdForm):
    partitions = True

    def boot(self, name):
        self.delay_syncs(name, BOOT_SYNC_MS)
        self.run_member(name, wait=False)
        wait_until_ready(self, name)
        self.delay_syncs(name, 0)

    def test_the_other_member_serves_if_each_reboot_waits_for_readyz(self):
        found_with_witness(self)
        self.links.set_distant(["w"], ROUND_TRIP_MS)
        writers = {name: steady_writer(self, name) for name in self.names}
        longest = 0
        for number in range(REBOOTS):
            victim, survivor = self.names[number % 2], self.names[1 - number % 2]
            shut_down = self.kill if number % 4 in (1, 2) else self.stop  # Each member gets both signals.
            began = time.monotonic()
            shut_down(victim)
            put(self, survivor, b"during-%d" % number)
            longest = max(longest, time.monotonic() - began)
            writers[survivor].await_progress()
            self.boot(victim)
            if (number + 1) % REBOOTS_PER_WITNESS_REBOOT == 0:
                shut_down("w")
                self.boot("w")
        keys = [key for writer in writers.values() for key in writer.finish()]
        for name in self.names:
            assert_has_keys(self, name, keys)
        print(f"{REBOOTS} reboots, {len(keys)} acknowledged writes; the other member served at most {longest:.1f} s after the signal")
