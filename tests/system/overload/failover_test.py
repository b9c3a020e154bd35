"""The leader is killed at a random moment of an overload. KVBUS_TEST_KILLS sets the number of kills for each resource."""
import os
import random
import time

from conditions.forms import wait_until_ready
from harness.bulk_writer import BulkWriter
from harness.cluster import wait_for
from overload.fixture import Load, OverloadCase, is_witness
from overload.scarcities import ScarceDisk, ScarceLink, ScarceMemory, ScarceProcessor
from witness.fixture import assert_has_keys, put

KILLS = int(os.environ.get("KVBUS_TEST_KILLS", 2))
OVERLOAD_SECONDS_MAX = 3


class KillTheLeader:
    """The flood overwrites a few keys. A second client writes new keys beside it; the log holds those in order with the flood's writes."""
    clients_wait_for_ready = True

    def kill_during_overload(self, rate, is_native, seconds):
        """Returns the acknowledged keys."""
        flood = Load(self.endpoint(self.leading, is_native), f"rate:{rate}:3600", connections=4, value_bytes=self.value_bytes)
        self.addCleanup(flood.process.kill)
        writer = BulkWriter(self, self.leading, in_flight=4, value_bytes=100)
        wait_for(lambda: writer.acknowledged, self.logs)
        time.sleep(seconds)  # The kill falls at a random moment of the overload.
        with flood.interrupted():
            self.kill(self.leading)
        return writer.stop()

    def test_the_others_serve_all_acknowledged_writes(self):
        self.start_scarce()
        closed_loop = Load(self.endpoint(self.leading), f"parallel:{self.in_flight}:4", connections=4, value_bytes=self.value_bytes)
        capacity = closed_loop.wait().outcomes(1, 4)["ok"] / 3
        moments = random.Random(type(self).__name__)
        for number in range(KILLS):
            self.await_roles()
            keys = self.kill_during_overload(3 * capacity, number % 2 == 1, moments.uniform(0, OVERLOAD_SECONDS_MAX))
            for name in self.names:
                if name != self.leading and not is_witness(name):
                    assert_has_keys(self, name, keys)
            put(self, self.follower, b"after")
            self.launch(self.leading)
            wait_until_ready(self, self.leading)
        print(f"{KILLS} of {KILLS} kills at three times {capacity:.0f} puts a second left a serving cluster with all acknowledged writes")


class Link(ScarceLink, KillTheLeader, OverloadCase):
    pass


class Disk(ScarceDisk, KillTheLeader, OverloadCase):
    pass


class Processor(ScarceProcessor, KillTheLeader, OverloadCase):
    pass


class Memory(ScarceMemory, KillTheLeader, OverloadCase):
    pass
