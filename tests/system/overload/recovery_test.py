"""The condition "overload, then recover", for each resource and protocol. Each test prints its figures.

The capacity is what a closed loop achieves. One client then offers three times as much for 20 s, and a third of it before and afterwards.
"""
import statistics
import sys
import unittest

from etcd_api.fixture import figure_of
from harness.cluster import BOUNDS_SPEED
from harness.conditions import HOST
from overload.fixture import IS_ETCD, NAMES, Load, OverloadCase, is_witness, names_of
from overload.scarcities import ScarceDisk, ScarceLink, ScarceMemory, ScarceProcessor

CALM, OVERLOAD, RECOVERY = 4, 20, 5  # seconds
END = CALM + OVERLOAD + RECOVERY + CALM


class OverloadThenRecover:
    """The quiet client is on the flooded member, and keeps a lease of 3 s alive."""
    longest_ms = 5000  # of a quiet call
    control = None  # the members of an equal cluster by role, if that measures the capacity during the overload

    def test_etcd_api_at_the_leader(self):
        self.overload("leading", False)

    def test_etcd_api_at_a_follower(self):
        self.overload("follower", False)

    @unittest.skipIf(IS_ETCD, "etcd has no native protocol")
    def test_natively_at_the_leader(self):
        self.overload("leading", True)

    @unittest.skipIf(IS_ETCD, "etcd has no native protocol")
    def test_natively_at_a_follower(self):
        self.overload("follower", True)

    def overload(self, role, is_native):
        self.start_scarce()
        name = getattr(self, role)
        endpoint, shape = self.endpoint(name, is_native), {"connections": 4, "value_bytes": self.value_bytes}
        steps = (1 / 3, CALM), (3, OVERLOAD), (1 / 3, RECOVERY + CALM)
        if self.control:
            phases = [f"control:{self.in_flight}:{self.endpoint(self.control[role], is_native)}"]
            phases += [f"times:{factor}:{seconds}" for factor, seconds in steps]
        else:
            capacity = Load(endpoint, f"parallel:{self.in_flight}:8", **shape).wait().outcomes(2, 8)["ok"] / 6
            phases = [f"rate:{factor * capacity}:{seconds}" for factor, seconds in steps]

        lease = self.ctl(name, "lease grant 3").split()[1]
        self.ctl(name, f"put held 1 --lease {lease}")
        keeper = f"kvctl --endpoints {endpoint}" if is_native else f"etcdctl --endpoints {HOST}:{self.ports[name]}"
        self.background("keeper", f"{keeper} lease keep-alive {lease}")
        quiet = Load(endpoint, f"mixed:10:{END}", timeout_ms=5000)
        flood = Load(endpoint, *phases, **shape)
        flood.wait(), quiet.wait()

        if self.control:
            capacity = statistics.mean(second["control"] for second in flood.between(CALM, CALM + OVERLOAD))
        share = flood.outcomes(CALM, CALM + OVERLOAD)["ok"] / OVERLOAD / capacity
        before = statistics.median(second["median_ms"] for second in flood.between(0, CALM))
        normal_ms = 2 * before + 50
        slow = [second["second"] for second in flood.between(CALM + OVERLOAD, END) if second["median_ms"] > normal_ms]
        recovery = max(slow, default=CALM + OVERLOAD - 1) + 1 - CALM - OVERLOAD
        has_lease = "held" in self.attempt(f"etcdctl --endpoints {HOST}:{self.ports[name]} get held").stdout.decode()
        peak = max(figure_of(self.nodes[each], "VmHWM") for each in NAMES) >> 10
        longest = max(second["longest_ms"] for second in quiet.seconds)
        figures = (f"capacity {capacity:.0f}/s, {share:.0%} of it under overload, failures {flood.failures()}, normal again after {recovery} s; "
                   f"the quiet client: failures {quiet.failures()}, longest call {longest} ms, "
                   f"lease {'kept' if has_lease else 'lost'}; peak memory {peak} MiB")
        print(figures, file=sys.stderr)
        if IS_ETCD:
            return
        self.assertEqual(quiet.failures(), {}, figures)
        self.assertTrue(has_lease, figures)
        self.check_peak(peak)
        self.assertEqual(flood.outcomes(END - 1).keys(), {"ok"}, figures)
        if BOUNDS_SPEED:
            self.assertLess(longest, self.longest_ms, figures)
            self.assertGreater(share, 0.7, figures)
            self.assertLessEqual(recovery, RECOVERY, (figures, flood.between(CALM + OVERLOAD, END)))
            for each in filter(is_witness, NAMES):
                self.assertNotIn("the witness stands in", (self.dir / f"{each}.log").read_text(), "no member has failed")

    def check_peak(self, mebibytes):
        """Only a member with a budget has a bound."""


class Link(ScarceLink, OverloadThenRecover, OverloadCase):
    pass


class Disk(ScarceDisk, OverloadThenRecover, OverloadCase):
    longest_ms = 2000  # The state reaches the size at which all members measure their disks for the export.


class Processor(ScarceProcessor, OverloadThenRecover, OverloadCase):
    """The speed of a shared host drifts by a third within a minute, so the offered load and the result are relative to a control on the same core."""

    def start_on_core(self, prefix):
        self.start_cluster(names=names_of(letter="c"), prefix=lambda name: prefix)
        self.control = {"leading": self.leading, "follower": self.follower}
        super().start_on_core(prefix)


class Memory(ScarceMemory, OverloadThenRecover, OverloadCase):
    def check_peak(self, mebibytes):
        self.assertLessEqual(mebibytes, self.budget_mib)
