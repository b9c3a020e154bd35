"""Timeouts follow the election timeout, and readiness follows real reads."""
import signal
from concurrent.futures import ThreadPoolExecutor

from etcd_api.grpc_client import Stream
from etcd_member.fixture import NAMES, READY, MemberCase
from harness.cluster import wait_for
from harness.processes import signal_unit


class Timing(MemberCase):
    partitions = True

    def test_a_long_election_timeout_delays_no_restart_and_lengthens_calls(self):
        self.bootstrap_three()
        for name in NAMES:
            self.kill_unit(name)
        self.sh("rm *.log")
        for name in NAMES:
            self.run_member(name, "--election-timeout=100000", wait=False)  # No wait of this test lasts that long.
        for name in NAMES:
            self.wait_for_log(name, READY)

        client = self.client("m1")
        watch = Stream(client.channel, "Watch", [("hasleader", "true")]).send(create_request=dict(key=b"k"))
        self.assertIn("created", watch.next())
        for name in NAMES[1:]:
            signal_unit(self.nodes[name], signal.SIGSTOP)
        with ThreadPoolExecutor() as pool:
            put = pool.submit(client.Put, key=b"k")
            self.assertIsNone(watch.next(8))  # That is longer than a call may take with the default timing.
            for name in NAMES[1:]:
                signal_unit(self.nodes[name], signal.SIGCONT)
            put.result()
        self.assertIn("events", watch.next())

    def test_a_member_that_hears_its_leader_but_cannot_read_is_not_ready(self):
        self.bootstrap_three()
        self.links.cut(["m3"], ["m1", "m2"], one_way=True)
        status, text = self.page("m3", "/readyz")
        self.assertEqual(status, 503)
        self.assertIn("[-]linearizable_read", text)
        self.assertEqual(self.page("m3", "/readyz?exclude=linearizable_read")[0], 200)
        self.links.heal()
        wait_for(lambda: self.page("m3", "/readyz")[0] == 200, self.logs)
