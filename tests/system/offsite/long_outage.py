"""The bucket is away for ten minutes, while a real Prometheus watches with the rules of deploy/ as they are."""
import json
import signal
import statistics
import time

from harness.cluster import wait_for
from harness.conditions import HOST
from harness.ports import reserve_ports
from harness.writer import Writer
from kvd.fixture import SOURCE, fetch, prometheus_program
from offsite.buckets import SpoilingProxy, start_rclone, use_bucket
from offsite.fixture import OffsiteCase

CALM_SECONDS, OUTAGE_SECONDS = 60, 600
ALERT = "KvbusOffsiteCopyBehind"


class LongOutage(OffsiteCase):
    def start_prometheus(self):
        self.prometheus = f"127.0.0.1:{reserve_ports(1)}"
        (self.dir / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"}, "rule_files": [f"{SOURCE}/deploy/prometheus/alerts.yml"],
            "scrape_configs": [{"job_name": "kvbus", "static_configs": [{"targets": [f"{HOST}:{port + 2}" for port in self.ports.values()]}]}]}))
        self.background("prometheus", f"{prometheus_program('prometheus')} --config.file prometheus.yml --web.listen-address {self.prometheus}")

    def is_firing(self):
        alerts = json.loads(fetch(f"http://{self.prometheus}/api/v1/alerts")[1])["data"]["alerts"]
        return any((alert["labels"]["alertname"], alert["state"]) == (ALERT, "firing") for alert in alerts)

    def p99_of_puts(self, name, seconds):
        """Every put must succeed."""
        client = self.client("n1")

        def put(number):
            begun, key, value = time.monotonic(), f"k{number % 1000}", f"{name} {number} " * 50
            self.changes.append((int(client.Put(key=key.encode(), value=value.encode())["header"]["revision"]), key, value))
            return time.monotonic() - begun
        writer = Writer(self, put, pause=0.01)
        time.sleep(seconds)
        latencies = writer.finish()
        percentiles = statistics.quantiles(latencies, n=100)
        print(f"{name}: {len(latencies)} puts, p50 {percentiles[49] * 1e3:.2f} ms, p99 {percentiles[98] * 1e3:.2f} ms, longest {max(latencies) * 1e3:.0f} ms", flush=True)
        return percentiles[98]

    def test_no_put_is_delayed_the_alert_fires_and_the_copy_heals(self):
        proxy = SpoilingProxy(self, start_rclone(self))
        use_bucket(self, proxy.port)
        self.found_cluster(3)
        self.start_prometheus()
        self.start_uploader(flags="", says="Copied a base")
        calm = self.p99_of_puts("before", CALM_SECONDS)
        self.assertFalse(self.is_firing())

        self.nodes["s3"].send_signal(signal.SIGSTOP)
        hanging = self.p99_of_puts("the bucket hangs", OUTAGE_SECONDS / 2)
        during = self.changes[-1][0]
        proxy.is_away = True
        self.nodes["s3"].send_signal(signal.SIGCONT)
        refusing = self.p99_of_puts("the bucket refuses", OUTAGE_SECONDS / 2)
        self.assertTrue(self.is_firing())
        self.assertLess(max(hanging, refusing), 2 * calm + 0.005)

        proxy.is_away, begun = False, time.monotonic()
        self.await_copied()
        print(f"the copy was complete after {time.monotonic() - begun:.0f} s")
        wait_for(lambda: not self.is_firing(), self.logs)
        self.assert_restores(self.changes[-1][0])
        self.assert_restores(during, f"--rev {during}")
