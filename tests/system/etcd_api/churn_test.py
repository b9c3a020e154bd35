"""Connections, streams, watches and leases come and go under load, for KVBUS_TEST_SECONDS: kvetcd stays as it is."""
import os
import subprocess
from pathlib import Path

from etcd_api.fixture import EtcdCase, figure_of
from etcd_api.go_program import finish_go_program, start_go_program

SECONDS = int(os.environ.get("KVBUS_TEST_SECONDS", 600))
SAMPLES = 10


class Churn(EtcdCase):
    has_kvetcd = True  # A node's memory would grow with the history.

    def figures(self):
        """The most of any kvetcd: KiB of memory, descriptors, threads."""
        gateways = [self.nodes[f"{name}.etcd"] for name in self.ports]
        return [max(figure(gateway) for gateway in gateways)
                for figure in (lambda gateway: figure_of(gateway, "VmRSS"), lambda gateway: len(list(Path(f"/proc/{gateway.pid}/fd").iterdir())),
                               lambda gateway: figure_of(gateway, "Threads"))]

    def test_all_stays_flat(self):
        self.serve(3)
        start_go_program(self, "churn")
        samples = []
        for number in range(1, SAMPLES + 1):
            with self.assertRaises(subprocess.TimeoutExpired, msg=self.logs()):
                self.nodes["go"].wait(SECONDS / SAMPLES)
            samples.append(self.figures())
            print("after {} s: {} KiB, {} descriptors, {} threads".format(number * SECONDS // SAMPLES, *samples[-1]), flush=True)
        finish_go_program(self)
        (memory, descriptors, threads), last = map(max, *samples[:3]), samples[-1]
        self.assertLess(last[0], memory * 1.25)
        self.assertLess(last[1], descriptors + 10)
        self.assertEqual(last[2], threads)
