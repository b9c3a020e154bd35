"""The leader's syncs begin to take 500 ms, under as many writes as the cluster takes. The clients stay at that member.

A sync stores up to 4 MiB, so that disk takes 8 MiB a second. The values are small enough for that, because a disk that is too slow
for the load sets the writers' pace; catch_up/flood_test.py checks that."""
import json
import statistics

from harness.cluster import wait_for
from kvd.fixture import OperatedCase


class SlowDisk(OperatedCase):
    def test_leadership_moves_and_half_of_the_throughput_stays(self):
        self.operate()
        load = "kvbench put --value-size 8 --clients 256 --seconds 15 --warmup 0 --json"
        self.sh("kvbench load --value-size 8")
        shares = []
        for _ in range(3):
            usual = json.loads(self.sh(load + " --no-preload"))["ops_per_s"]
            leader = self.leader()
            self.delay_syncs(leader, 500)
            troubled = json.loads(self.sh(load + " --no-preload"))["ops_per_s"]
            self.assertNotEqual(self.leader(), leader)
            self.assertIn("has a disk that is far slower", self.log(leader))
            self.delay_syncs(leader, 0)
            wait_for(lambda: self.get(leader, "/readyz")[0] == 200 and self.attempt("kvctl endpoint hashkv --cluster -w json | "
                     "jq -e '[.[].HashKV.header.revision] | unique | length == 1'").returncode == 0, self.logs)
            shares.append(troubled / usual)
            print(f"{usual:.0f} puts a second; {troubled:.0f} in the 15 s from the moment at which the disk of {leader} is slow")
        self.assertGreater(statistics.median(shares), 0.5)
