"""A cluster with keys whose nodes serve HTTP, and whose disks a test can slow down."""
import json
import re
import subprocess
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from harness.cluster import BUILD, PATIENCE, SLOW_DISK, ClusterCase, wait_for

SOURCE = Path(__file__).resolve().parents[3]


def with_library(script, *arguments):
    """Runs functions of tools/lib.sh."""
    return subprocess.run(["bash", "-c", f'source "$0/tools/lib.sh"; {script}', SOURCE, *arguments])


def prometheus_program(name):
    """Of Debian's package, which is unpacked only: installing it would start a server."""
    path = BUILD / "prometheus/usr/bin" / name
    # Debian 13 has promtool in a package of its own.
    if not path.exists() and with_library(f'unpack_packages "$1" {name} || unpack_packages "$1" prometheus', BUILD / "prometheus").returncode != 0:
        raise unittest.SkipTest("the package prometheus cannot be fetched")
    return path


def fetch(url):
    """The status and the text; 0 when nobody answers."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=PATIENCE) as reply:
            return reply.status, reply.read().decode()
    except urllib.error.HTTPError as refusal:
        with refusal:
            return refusal.code, refusal.read().decode()
    except OSError:
        return 0, ""


def queries():
    """Of the dashboard and of the alerts."""
    dashboard = json.loads((SOURCE / "deploy/prometheus/dashboard.json").read_text())
    panels = [target["expr"].replace("$job", "kvbus").replace("$__rate_interval", "20s")
              for panel in dashboard["panels"] for target in panel["targets"]]
    return panels, re.findall(r"expr: (.*)", (SOURCE / "deploy/prometheus/alerts.yml").read_text())


class OperatedCase(ClusterCase):
    def operate(self, count=3, settings="", environment=()):
        """NAME in the settings is each node's name."""
        self.names = [f"n{number}" for number in range(1, count + 1)]
        places = [self.place(name) for name in self.names]
        self.sh("kvctl keys create " + " ".join(places))
        self.http = {name: f"127.0.0.1:{int(place.rpartition(':')[2]) + 2}" for name, place in zip(self.names, places)}
        self.env["KVCTL_KEYS"] = str(self.dir / ".config/kvbus/kvctl.key")  # kvbench does not look for it
        self.env["KVCTL_ENDPOINTS"] = ",".join("tcp://" + place.partition("=")[2] for place in places)
        self.env["KVCTL_COMMAND_TIMEOUT"] = "60s"
        self.environment = environment
        for name in self.names:
            self.configure(name, f'listen-http = "{self.http[name]}"\n' + settings.replace("NAME", name))
        self.start_all(self.names)

    def start(self, name, *flags, **options):
        prefix = ["env", f"LD_PRELOAD={SLOW_DISK}", f"KVBUS_TEST_SYNC_DELAY={name}.delay", *self.environment]
        super().start(name, *flags, prefix=prefix, **options)

    def configure(self, name, lines):
        """Returns the number of the last line."""
        path = self.dir / name / "kvd.toml"
        path.write_text(path.read_text() + lines + "\n")
        return len(path.read_text().splitlines())

    def delay_syncs(self, name, milliseconds):
        (self.dir / "delay").write_text(str(milliseconds))
        (self.dir / "delay").rename(self.dir / f"{name}.delay")

    def get(self, name, path):
        return fetch(f"http://{self.http[name]}{path}")

    def metric(self, name, sample):
        found = re.search(rf"^kvbus_{re.escape(sample)} (\S+)$", self.get(name, "/metrics")[1], re.MULTILINE)
        return float(found[1]) if found else 0

    def leader(self):
        leaders = []
        wait_for(lambda: leaders.extend(name for name in self.nodes if self.metric(name, "raft_is_leader")) or leaders, self.logs)
        return leaders[0]

    def rows(self, command):
        return json.loads(self.sh(f"kvctl {command} -w json"))

    def in_background(self, command):
        process = subprocess.Popen(["bash", "-c", "exec " + command], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, cwd=self.dir,
                                   env=self.env, text=True)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process
