"""A real Prometheus evaluates the alerts and the dashboard of etcd's mixin, from Debian's source of etcd.

The expressions are unchanged. The alerts fire after 10 s instead of their 1 to 20 minutes."""
import json
import re
import subprocess
import time
import urllib.parse
from unittest import mock

from etcd_api.fixture import b64
from etcd_member.fixture import NAMES, MemberCase
from harness.cluster import BUILD, SLOW_DISK, wait_for
from harness.ports import reserve_ports
from kvd.fixture import SOURCE, fetch, prometheus_program

QUOTA = 64 << 20


def values_named(name, tree):
    children = tree.values() if isinstance(tree, dict) else tree if isinstance(tree, list) else ()
    own = [tree[name]] if isinstance(tree, dict) and name in tree else []
    return own + [value for child in children for value in values_named(name, child)]


def operands_of(alert):
    """An alert's expression is empty while all is well, so each side of its comparisons is asked alone."""
    operands = re.split(r"\s(?:==|<|>=|>|and)\s(?!bool)(?![\d.]+\s*\))", alert)
    return [operand for operand in operands if not re.fullmatch(r"[\d.\s]+", operand)]


@mock.patch("harness.cluster.PATIENCE", 200)
class Mixin(MemberCase):
    def render_mixin(self):
        if subprocess.run([SOURCE / "tools/comparison/fetch_reference_etcd", BUILD / "reference-etcd", "source"]).returncode != 0:
            self.skipTest("etcd's source cannot be fetched")
        return {part: json.loads(self.sh(f"""jsonnet -J {BUILD}/reference-etcd/source/contrib/mixin -e '(import "mixin.libsonnet").{part}'"""))
                for part in ("prometheusAlerts", "grafanaDashboards")}

    def run_member(self, name, *flags, **options):
        return super().run_member(name, *flags, **options, prefix=["env", f"LD_PRELOAD={SLOW_DISK}", f"KVBUS_TEST_SYNC_DELAY={name}.delay"])

    def query(self, expression):
        status, text = fetch(f"http://{self.server}/api/v1/query?" + urllib.parse.urlencode({"query": expression}))
        results = json.loads(text)["data"]["result"] if status == 200 else []
        return [result["metric"] for result in results if result["value"][1] != "NaN"]

    def firing(self):
        # Extrapolating hours from a store's first minute says nothing.
        return {alert["alertname"] for alert in self.query('ALERTS{alertstate="firing"}')} - {"etcdExcessiveDatabaseGrowth"}

    def raises(self, alert):
        begun = time.monotonic()
        wait_for(lambda: alert in self.firing(), self.firing)
        print(f"{alert} after {time.monotonic() - begun:.0f} s; firing: {sorted(self.firing())}")

    def test_queries_have_data_and_trouble_raises_its_alert(self):
        mixin = self.render_mixin()
        for rule in mixin["prometheusAlerts"]["groups"][0]["rules"]:
            rule["for"] = "10s"
        (self.dir / "alerts.yml").write_text(json.dumps(mixin["prometheusAlerts"]))
        self.bootstrap(NAMES, f"--quota-backend-bytes={QUOTA}")
        self.server = f"127.0.0.1:{reserve_ports(1)}"
        (self.dir / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"}, "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "etcd", "static_configs": [{"targets": [f"127.0.0.1:{self.ports[name] + 2}" for name in NAMES]}]}]}))
        self.spawn("prometheus", [prometheus_program("prometheus"), "--config.file=prometheus.yml", f"--web.listen-address={self.server}",
                                  "--storage.tsdb.path=series"], "Server is ready")
        self.background("load", f"bash -c 'while :; do etcdctl --endpoints 127.0.0.1:{self.ports['m1']} put key value; sleep 0.1; done'")

        panels = [each.replace("$cluster", "etcd").replace("$__rate_interval", "1m") for each in values_named("expr", mixin["grafanaDashboards"])]
        alerts = values_named("expr", mixin["prometheusAlerts"])
        asked = panels + [operand for alert in alerts for operand in operands_of(alert)]
        self.assertGreater(min(len(panels), len(alerts)), 10)
        wait_for(lambda: all(map(self.query, asked)), lambda: [each for each in asked if not self.query(each)])
        print(f"{len(panels)} queries of the dashboard and {len(alerts)} alerts have data")
        self.assertEqual(self.firing(), set())

        (self.dir / "m2.delay").write_text("700")
        self.raises("etcdHighFsyncDurations")
        (self.dir / "m2.delay").write_text("0")
        for number in range(int(0.96 * QUOTA) // 200_000):
            if self.open("kv/put", {"key": b64(f"filler{number}"), "value": b64("v" * 200_000)}, node="m1").status != 200:
                break
        self.raises("etcdBackendQuotaLowSpace")
        self.kill("m3")
        self.raises("etcdMembersDown")
        self.kill("m2")
        self.raises("etcdInsufficientMembers")
        self.raises("etcdNoLeader")
