"""In a state of 1 GB, a flipped bit is found within a minute, and the check takes at most 2 % of a core."""
import os
import time

from harness.cluster import wait_for
from harness.conditions import HOST
from integrity.fixture import DamageCase
from limits.fixture import cpu_seconds
from memory.native import OK, PUT, Native

STATE_BYTES = 10**9
KEY_OVERHEAD_BYTES = 152  # machine::weights::live_key
IDLE_SECONDS = 45
TEXTS = {"value": b"a-value-that-is-flipped", "key": b"a-key-that-is-flipped", "history": b"an-old-value-that-is-flipped"}


class LargeState(DamageCase):
    def check(self, value_bytes):
        self.bootstrap(["m1"], "--quota-backend-bytes=4000000000", "--export-db-timeout=0")
        native, value = Native(f"ipc://{self.dir}/m1.etcd/kvbus.run/root"), os.urandom(value_bytes)
        keys = (b"/registry/%016x" % (number * 0x9e3779b97f4a7c15 % 2**64) for number in range(STATE_BYTES // (value_bytes + KEY_OVERHEAD_BYTES)))
        self.assertEqual({code for _, code, _ in native.pipeline((PUT, key, value) for key in keys)}, {OK})
        for text in (TEXTS["history"], TEXTS["value"]):
            self.put(TEXTS["key"], text, node="m1")
        self.sh(f"kvctl --endpoints http://{HOST}:{self.ports['m1']} snapshot save s.kvb")  # Afterwards no snapshot is in progress.
        began = cpu_seconds(self.nodes["m1"])
        time.sleep(IDLE_SECONDS)
        share = (cpu_seconds(self.nodes["m1"]) - began) / IDLE_SECONDS
        print(f"\nvalues of {value_bytes} bytes, a state of {self.metric('m1', 'kvbus_state_memory_bytes') / 1e6:.0f} MB: the idle member takes {share:.2%} of a core")
        self.assertLessEqual(share, 0.02)
        for count, (kind, text) in enumerate(TEXTS.items(), 1):
            began = time.monotonic()
            self.flip("m1", text)
            while "CORRUPT" not in self.log("m1")[self.log_starts["m1"]:]:
                self.assertLess(time.monotonic() - began, 60, kind)
                time.sleep(0.1)
            print(f"a flipped bit in the {kind} is found after {time.monotonic() - began:.0f} s")
            self.await_rebuild("m1", count)
            wait_for(lambda: self.ctl("m1", "get a --prefix").encode().split() == [TEXTS["key"], TEXTS["value"]], self.logs)

    def test_small_values(self):
        self.check(256)

    def test_values_of_kubernetes(self):
        self.check(4096)
