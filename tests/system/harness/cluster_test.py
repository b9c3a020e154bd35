"""The fixture fails a test whose member exits unexpectedly."""
import os
import signal
import unittest
from contextlib import contextmanager

from harness.cluster import Cluster, wait_for


@contextmanager
def crashed_member():
    with Cluster() as cluster:
        cluster.configure_without_keys(["n1"])
        cluster.start("n1")
        os.kill(cluster.nodes["n1"].pid, signal.SIGKILL)
        wait_for(cluster.nodes["n1"].poll, lambda: "the crash")
        yield cluster


class Exits(unittest.TestCase):
    def test_no_later_step_hides_a_crash(self):
        for step in (None, Cluster.start, Cluster.stop, Cluster.kill, Cluster.kill_unit):
            with self.subTest(step), self.assertRaisesRegex(AssertionError, "n1 exited unexpectedly with status -9"), crashed_member() as cluster:
                if step:
                    step(cluster, "n1")

    def test_the_test_may_wait_for_an_exit(self):
        with crashed_member() as cluster:
            self.assertEqual(cluster.nodes["n1"].wait(), -signal.SIGKILL)

    def test_a_stop_requires_status_zero(self):
        with Cluster() as cluster:
            cluster.spawn("n1", ["bash", "-c", "trap 'exit 1' TERM; echo ready; while sleep 0.01; do :; done"], "ready", is_member=True)
            self.assertRaisesRegex(AssertionError, "with status 1", cluster.stop, "n1")
