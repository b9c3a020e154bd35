"""Writers that wait for their replies are held back, and not refused. An operator can see who waits, and why."""
import re

from etcd_api.fixture import figure_of
from harness.cluster import IS_SANITIZED, wait_for
from overload.fixture import MEMBERS, NAMES, Load, OverloadCase
from overload.resources import limit_links


class Waiting(OverloadCase):
    def serve_all(self, budget_mib, megabits, calls, value_bytes, seconds, connections=1):
        self.start_cluster(f"--memory-budget={budget_mib * (4 if IS_SANITIZED else 1)}MiB")
        limit_links(self, megabits * (MEMBERS - 1))
        endpoint = self.endpoint(self.leading)
        quiet = Load(endpoint, f"mixed:10:{seconds}", timeout_ms=20_000)
        writers = Load(endpoint, f"parallel:{calls}:{seconds}", connections=connections, value_bytes=value_bytes, timeout_ms=60_000).wait()
        self.assertEqual((writers.failures(), quiet.wait().failures()), ({}, {}), self.logs())
        self.assertGreaterEqual(writers.outcomes()["ok"], calls)
        if not IS_SANITIZED:
            self.assertLessEqual(max(figure_of(self.nodes[name], "VmHWM") for name in NAMES) >> 10, budget_mib)

    def test_a_few_writers_of_large_values(self):
        self.serve_all(1024, 50, 44, 300_000, 6)

    def test_a_burst_of_five_seconds(self):
        self.serve_all(1024, 10, 1400, 4000, 6)

    def test_more_bytes_in_flight_than_the_budget(self):
        self.serve_all(256, 400, 1000, 300_000, 2)

    def test_a_connection_for_each_writer(self):
        self.serve_all(256, 400, 100, 300_000, 3, connections=100)

    def test_an_operator_sees_the_queue_its_cause_and_the_reason_for_refusals(self):
        self.start_cluster()
        limit_links(self, 10)
        leader = self.leading
        with Load(self.endpoint(leader), "rate:500:60", value_bytes=10_000, timeout_ms=3000).running():
            self.await_metric(leader, r'kvbus_refusals_total\{reason="overload"\}', lambda count: count > 0)
            self.assertGreater(self.metric(leader, "kvbus_queue_wait_seconds"), 1)
            self.await_metric(leader, "kvbus_queued_calls", lambda count: count > 0)
            doctor = self.attempt(f"kvctl --endpoints http://{self.endpoint(leader)} doctor").stdout.decode()
        self.assertRegex(doctor, rf"overload: calls wait up to \d+ ms at {leader}.* has just refused \d+ calls \(overload\).* is short\. "
                                 r"Most load comes from .* \(\d+ calls and .* a second\), and is on load/")
        line = r"etcd's API refuses KV/Put, by client \d+ at \S+: its connection keeps sending more calls .* \(reason overload; \d+ since"
        wait_for(lambda: re.search(line, self.log(leader)), self.logs)
