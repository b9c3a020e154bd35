"""The memory of real kvd processes."""
import random
import re
import time
import unittest

from harness.cluster import wait_for
from memory.fixture import MEGABYTES, MIB, MeasuredCluster
from memory.native import OK, PUT, RANGE, TXN, Native, slow_readers


class MemoryTest(MeasuredCluster, unittest.TestCase):
    def setUp(self):
        self.enterContext(self)

    def assert_peaks(self, bound):
        peaks = [self.mebibytes("VmHWM", node) for node in self.urls]
        print(f"{self._testMethodName}: peaks of {peaks} MiB, bound {bound}")
        self.assertLessEqual(max(peaks), bound)


class Quick(MemoryTest):
    def test_the_history_keeps_its_bound_when_large_values_follow_small_ones(self):
        self.begin(1, 'history-bytes = "16MiB"\nsnapshot-log-bytes = "0"')
        for keys, size in [(25_000, 256)] * 3 + [(1000, 32768)] * 5:
            self.load(keys, size)
        self.wait_for_metric("history_bytes", lambda held: 15 * MIB < held <= 16 * MIB)
        self.assert_peaks(260)

    def test_a_node_for_etcd_keeps_young_history_until_memory_runs_short(self):
        self.begin(1, 'memory-limit = "60MiB"\ndisk-history = "off"\n[etcd]\nlisten-client-urls = "http://127.0.0.1:2379"')
        first = self.revision()
        client = Native(self.urls["n1"])
        client.write([(PUT, b"pod", bytes(10_000))] * 4000)  # twice the default history-bytes
        self.sh(f"kvctl get last --rev {first}")
        self.assertNotIn("younger than --history-min-age", self.log("n1"))
        client.write([(PUT, b"pod", bytes(10_000))] * 4000)
        self.says(f"kvctl get last --rev {first}", 4, "compacted")
        self.wait_for_log("n1", "younger than --history-min-age")
        self.assertNotIn("alarm", self.log("n1"))

    def test_saved_replies_are_counted_and_bounded(self):
        self.begin(1, 'memory-limit = "64MiB"')
        Native(self.urls["n1"]).write([(PUT, b"big", bytes(1_500_000))])
        large_reply = [(TXN, [], [[PUT, b"seen", b"1"]] + [[RANGE, b"big"]] * 6)]
        Native(self.urls["n1"]).write(large_reply)
        self.wait_for_metric("state_memory_bytes", lambda state: state > 10e6)
        for _ in range(4):
            Native(self.urls["n1"]).write(large_reply)
        revision = self.revision()
        self.wait_for_metric("revision", lambda shown: shown == revision)
        self.wait_for_metric("saved_replies_bytes", lambda saved: saved <= 16 * MIB)

    def test_slow_readers_do_not_keep_large_values_from_others(self):
        self.begin(1, 'memory-budget = "128MiB"')
        client = Native(self.urls["n1"])
        client.write([(PUT, b"big", bytes(1_400_000))])
        with slow_readers(self.urls["n1"], 12, [(RANGE, b"big")] * 5):
            self.wait_for_log("n1", "disconnects the client")
            self.assertEqual(client.call(RANGE, b"big")[0], OK)
        self.assert_peaks(128)

    def test_defrag_closes_the_holes_and_returns_them(self):
        self.begin(1, 'snapshot-log-bytes = "0"')
        client = Native(self.urls["n1"])
        client.write((PUT, b"%d" % number, bytes(2000)) for number in range(50_000))
        client.write((PUT, b"%d" % number, b"small") for number in range(50_000) if number % 4)
        before = self.mebibytes("RssAnon")
        self.sh(f"kvctl compaction {self.revision()}")
        report = self.sh("kvctl defrag")
        self.assertRegex(report, r"n1 .*: RSS from .* \(data \d+ MB")
        self.assertNotIn("fragmented", report)
        self.assertLess(self.mebibytes("RssAnon"), before - 55)

    def test_doctor_shows_what_fills_a_node(self):
        self.begin(1, 'memory-limit = "8MiB"')
        self.attempt(self.load_command(4000, 6000))
        report = self.attempt("kvctl doctor").stdout.decode()
        sizes = re.search(r"short of memory, with a memory-limit .*RSS ([\d.]+) MB: data ([\d.]+) MB.*log cache .*other", report)
        self.assertTrue(sizes, report)
        keys = int(self.sh("kvctl get '' --prefix -w json --count-only | jq .count"))
        self.assertAlmostEqual(float(sizes[2]) * 10**6 / keys, 6000, delta=600)
        self.assertGreater(float(sizes[1]), float(sizes[2]))


class Large(MemoryTest):
    def test_overwrites_during_snapshots_stay_within_the_machine(self):
        self.begin(3, 'memory-limit = "384MiB"')
        for _ in range(4):
            self.load(30_000, 6000)
        self.wait_for_log("n1", "has taken a snapshot")
        self.assert_peaks(512)

    def test_a_follower_at_65_percent_of_its_memory_catches_up_by_snapshot(self):
        self.begin(3, 'memory-budget = "512MiB"\nsnapshot-log-kept = "0"')
        self.load(57_000, 6000)
        self.wait_for_metric("state_memory_bytes", lambda state: state >= 0.65 * 512 * MIB, "n3")
        self.kill("n3")
        self.env["KVCTL_ENDPOINTS"] = f'{self.urls["n1"]},{self.urls["n2"]}'
        self.eventually("kvctl put leader yes")
        self.load(35_000, 6000)  # The leader keeps its log for a member that has missed less than half of a snapshot.
        self.sh("kvctl put later yes")
        for node in "n1", "n2":
            self.sh(f"kvctl --endpoints {self.urls[node]} snapshot save {node}.kvb")  # compacts the log
        self.spawn("n3", self.nodes["n3"].args, "drops its state", is_member=True)
        self.kill("n3")
        self.start("n3")
        self.assertEqual(self.sh(f"kvctl --endpoints {self.urls['n3']} get later --consistency s"), "later\nyes\n")
        self.assertIn("has installed", self.log("n3"))
        self.assert_peaks(512)

    def test_memory_goes_back_after_a_delete_and_a_compaction(self):
        self.begin(1)
        self.load((MEGABYTES or 300) * 1000 // 6, 6000)
        full, began = self.mebibytes("VmRSS"), time.monotonic()
        self.sh("kvctl del --prefix k")
        self.sh(f"kvctl compaction {self.revision()}")
        wait_for(lambda: self.mebibytes("VmRSS") < 160, lambda: f"a lower RSS than {self.mebibytes('VmRSS')} MiB")
        print(f"RSS from {full} to {self.mebibytes('VmRSS')} MiB in {time.monotonic() - began:.1f} s")
        self.wait_for_log("n1", "snapshot of 1 keys")

    def test_changing_value_sizes_leave_no_holes(self):
        self.begin(1, 'memory-limit = "384MiB"\nhistory-bytes = "8MiB"\nsnapshot-log-bytes = "0"')
        client, dice = Native(self.urls["n1"]), random.Random(1)
        client.write((PUT, b"%d" % number, bytes(2000)) for number in range(160_000))
        client.write((PUT, b"%d" % dice.randrange(160_000), bytes(10)) for _ in range(200_000))
        self.load(7500, 32768)
        self.assert_peaks(450)
        self.restart("n1")
        self.assert_peaks(450)

    def test_deleting_a_full_node_of_small_keys_stays_within_the_budget(self):
        self.begin(1, 'memory-budget = "384MiB"')
        self.load(1_600_000, 8)
        self.sh("kvctl del --prefix k")
        self.wait_for_metric("state_memory_bytes", lambda state: state < MIB)
        self.assert_peaks(384)

    def test_a_quota_as_large_as_the_budget_does_not_overrun_it(self):
        self.begin(1, 'memory-budget = "128MiB"\nmemory-limit = "100%"')
        self.attempt(self.load_command(130_000, 1000))
        self.wait_for_log("n1", "has used up its --memory-budget")
        self.assert_peaks(128)

    def test_a_backup_outlasts_writes_at_full_speed(self):
        self.begin(1, 'snapshot-log-bytes = "1MiB"\nsnapshot-log-percent = 1')
        self.load(30_000, 6000)
        self.background("load", "kvbench put --endpoints $KVCTL_ENDPOINTS --keys 100 --value-size 100000 --clients 32 --seconds 100")
        for number in range(3):
            self.sh(f"kvctl snapshot save {number}.kvb")
