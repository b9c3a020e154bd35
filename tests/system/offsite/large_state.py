"""What an off-site copy costs at 2 GB of Pods, under the writes of 5,000 Kubernetes nodes. Needs 16 GB of memory. KVBUS_TEST_SCALE shrinks the state."""
import json
import os
import signal
import statistics
import subprocess
import time
from unittest import mock

from harness.cluster import BUILD
from harness.conditions import HOST
from limits.fixture import cpu_seconds, peak_mib
from offsite.buckets import SpoilingProxy, daily_traffic, start_rclone, use_bucket
from offsite.fixture import OffsiteCase

NAMES = ["n1", "n2", "n3"]
PODS = int(200_000 * float(os.environ.get("KVBUS_TEST_SCALE", "1")))
KINDS = {"leases:5000:470": "500:3", f"pods:{PODS}:10000": "100:3", "minions:5000:8000": "17:3", "events:10000:700": "100:0"}  # as in tools/compare
QUOTA = "--quota-backend-bytes=8000000000"
# The speed of a shared host drifts by a quarter within a minute, so each round alternates between short runs with and without the copy.
ROUNDS, RUNS_PER_ROUND, RUN_SECONDS = 3, 8, 5
CATCH_UP_SECONDS = 1.5


def means_of_rounds(runs):
    return [statistics.mean(runs[first:first + RUNS_PER_ROUND]) for first in range(0, len(runs), RUNS_PER_ROUND)]


@mock.patch("harness.cluster.PATIENCE", 300)
class LargeState(OffsiteCase):
    def load(self):
        self.bootstrap(NAMES, QUOTA)
        self.sh(f"{BUILD}/compare/workload --pods --endpoints={HOST}:{self.ports['n1']} --kinds={','.join(f'{kind}:0:0' for kind in KINDS)}")
        command = [BUILD / "bin/kubeload", f"--kinds={','.join(map(':'.join, KINDS.items()))}", "--idle-watches=162", "--gets=0.13", "--connections=30",
                   f"--ports={','.join(str(self.ports[name]) for name in NAMES)}"]
        self.generator = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
        self.addCleanup(self.generator.kill)

    def members_cpu_under_load(self):
        """In percent of a core."""
        before = sum(cpu_seconds(self.nodes[name]) for name in NAMES)
        self.generator.stdin.write(f"1 {RUN_SECONDS}\n".encode())
        run = json.loads(self.generator.stdout.readline())
        self.assertEqual(run["errors"], 0)
        return 100 * (sum(cpu_seconds(self.nodes[name]) for name in NAMES) - before) / run["seconds"]

    def restore_seconds(self, source):
        """Until the member serves. The command alone is no measure: it only copies a local file, whose state the member then loads."""
        self.sh("rm -rf r.etcd; sync")
        begun = time.monotonic()
        self.sh(f"kvctl snapshot restore '{source}' --data-dir r.etcd")
        restored = time.monotonic()
        self.bootstrap(["r"], QUOTA)
        ready = time.monotonic()
        self.kill("r")
        print(f"{source}: the command {restored - begun:.1f} s, the start {ready - restored:.1f} s", flush=True)
        return ready - begun

    def ratio_of(self, what, without, with_copy):
        print(f"{what}: {[round(each, 1) for each in without]} and {[round(each, 1) for each in with_copy]}", flush=True)
        return statistics.median(with_copy) / statistics.median(without)

    def test_the_uploader_the_members_and_a_restore_stay_within_their_bounds(self):
        server_port = start_rclone(self)
        proxy = SpoilingProxy(self, server_port)
        use_bucket(self, proxy.port)
        self.load()
        self.start_uploader(flags="", says="Copied a base")
        print(self.log("uploader"), end="")
        without, with_copy, begun = [], [], time.monotonic()
        for _ in range(ROUNDS * RUNS_PER_ROUND):
            with_copy.append(self.members_cpu_under_load())
            self.nodes["uploader"].send_signal(signal.SIGSTOP)
            without.append(self.members_cpu_under_load())
            self.nodes["uploader"].send_signal(signal.SIGCONT)
            time.sleep(CATCH_UP_SECONDS)  # The uploader reads what it has missed, which no run should pay for.
        self.await_copied()
        peak = peak_mib(self.nodes["uploader"])
        segments = [request for request in proxy.requests if request[0] == "PUT" and "/log/" in request[1]]
        count, _ = daily_traffic(segments, time.monotonic() - begun)
        _, size = daily_traffic(segments, 2 * len(without) * RUN_SECONDS)
        print(f"the uploader's peak: {peak} MiB; a day's log: {count:,.0f} requests and {size / 1e9:.1f} GB")
        cpu = self.ratio_of("members' CPU in % of a core, without and with the copy", means_of_rounds(without), means_of_rounds(with_copy))

        self.sh(f"kvctl --endpoints {self.endpoints()} snapshot save local.kvb")
        for name in ("uploader", *NAMES):
            self.kill(name)
        use_bucket(self, server_port)
        print(self.sh(f"kvctl offsite list '{self.url}'"), end="")
        rounds = [(self.restore_seconds("local.kvb"), self.restore_seconds(self.url)) for _ in range(ROUNDS)]
        restore = self.ratio_of("seconds of a restore, from a file and from the bucket", *zip(*rounds))
        self.assertLess(peak, 100)
        self.assertLess(cpu, 1.05)
        self.assertLess(restore, 2)
