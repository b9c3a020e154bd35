"""A real Prometheus scrapes three nodes under load, with the rules of deploy/ as they are. It takes three minutes."""
import json
import os
import re
import statistics
import subprocess
import time
import unittest
import urllib.parse
from pathlib import Path
from unittest import mock

from harness.cluster import wait_for
from harness.ports import reserve_ports
from kvd.fixture import SOURCE, OperatedCase, fetch, prometheus_program, queries


@mock.patch("harness.cluster.PATIENCE", 150)
class Scraped(OperatedCase):
    def query(self, expression):
        status, text = fetch(f"http://{self.server}/api/v1/query?" + urllib.parse.urlencode({"query": expression}))
        results = json.loads(text)["data"]["result"] if status == 200 else []
        return [result["metric"] for result in results if result["value"][1] != "NaN"]

    def firing(self):
        return {(alert["alertname"], alert["instance"]) for alert in self.query('ALERTS{alertstate="firing"}')}

    @unittest.skipUnless(os.geteuid() == 0, "a small filesystem needs root")
    def test_queries_have_data_and_trouble_raises_its_alert(self):
        (self.dir / "n3.data").mkdir()
        self.sh("mount -t tmpfs -o size=1g,mode=700 tmpfs n3.data")
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.dir / "n3.data"])
        self.operate()
        self.server = f"127.0.0.1:{reserve_ports(1)}"
        (self.dir / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
            "rule_files": [f"{SOURCE}/deploy/prometheus/alerts.yml"],
            "scrape_configs": [{"job_name": "kvbus", "static_configs": [{"targets": list(self.http.values())}]}]}))
        self.in_background(f"{prometheus_program('prometheus')} --config.file prometheus.yml --web.listen-address {self.server} --storage.tsdb.path series")
        self.in_background("kvbench mixed --read-percent 50 --keys 1000 --rate 2000 --seconds 900")
        panels, alerts = queries()
        # An alert's query is empty while all is well, so its value is asked for without the threshold.
        asked = panels + [re.sub(r" (==|<|>) [\w.]+$", "", alert) for alert in alerts]
        wait_for(lambda: all(map(self.query, asked)), lambda: [each for each in asked if not self.query(each)])
        print(f"{len(panels)} queries of the dashboard and {len(alerts)} of the alerts have data")
        self.assertEqual(self.firing(), set())

        def raises(*alerts):
            begun = time.monotonic()
            wait_for(lambda: {(alert, self.http[name]) for alert, name in alerts} <= self.firing(), self.firing)
            print(f"{alerts} after {time.monotonic() - begun:.0f} s")
        self.delay_syncs("n1", 500)
        # 140 MiB stay free: less than SIZING.md plans, but enough to avoid the alarm NOSPACE.
        self.sh("fallocate -l $(($(df -B1 --output=avail n3.data | tail -1) - 140 * 1024 * 1024)) n3.data/filler")
        raises(("KvbusSlowDisk", "n1"), ("KvbusDiskNearlyFull", "n3"))
        self.assertEqual(self.firing(), {("KvbusSlowDisk", self.http["n1"]), ("KvbusDiskNearlyFull", self.http["n3"])})
        self.delay_syncs("n1", 0)
        self.nodes["n2"].kill()
        raises(("KvbusNodeDown", "n2"))

    def test_what_a_scrape_costs_the_loop(self):
        self.operate()
        self.sh("kvbench mixed --keys 1000 --seconds 1 --warmup 0")
        leader = self.leader()
        def loop_seconds():
            return int(Path(f"/proc/{self.nodes[leader].pid}/task/{self.nodes[leader].pid}/schedstat").read_text().split()[0]) / 1e9
        costs = []
        for _ in range(5):
            before = loop_seconds()
            for _ in range(1000):
                self.assertEqual(self.get(leader, "/metrics")[0], 200)
            costs.append((loop_seconds() - before) / 1000)
        end = self.metric(leader, "uptime_seconds") + 10
        before = loop_seconds()
        wait_for(lambda: self.metric(leader, "uptime_seconds") >= end, self.logs)
        print(f"the loop works {statistics.median(costs) * 1e6:.1f} us a scrape, and {(loop_seconds() - before) * 100:.2f} ms a second, "
              "heartbeats and the report included")
        self.assertLess(statistics.median(costs), 0.001)
