"""A site with a real control plane is lost at a random moment, and is restored as deploy/BACKUP.md says. KVBUS_TEST_DISASTERS sets how often."""
import json
import os
import random
import re
import time

from etcd_member.apiservers import ApiServers
from etcd_member.kubernetes import kubernetes_program
from harness.cluster import wait_for
from harness.conditions import HOST
from harness.writer import Writer
from manual.pages import SOURCE
from offsite.buckets import SpoilingProxy, daily_traffic, start_rclone, use_bucket
from offsite.fixture import OffsiteCase
from witness.fixture import ask

DISASTERS = int(os.environ.get("KVBUS_TEST_DISASTERS", 1))
LOST_SECONDS_MAX = 15
ALL_KEYS = dict(key=b"\0", range_end=b"\0")


def manuals_command(start, **words):
    command = re.search(rf"(?m)^({start} s3://.*?)( +#.*)?$", (SOURCE / "deploy/BACKUP.md").read_text(encoding="utf-8"))[1]
    return re.sub("s3://BUCKET/FOLDER|PUBLIC_KEY|DATA_DIR", lambda word: f"'{words['URL' if '/' in word[0] else word[0]]}'", command)


class Model:
    """The state at any revision, from one read and a watch."""

    def __init__(self, case, name):
        first = ask(case, name, "Range", **ALL_KEYS)
        self.first = first.get("kvs", [])
        self.watch = case.begin_watch(case.client(name), **ALL_KEYS, start_revision=int(first["header"]["revision"]) + 1)

    def records_at(self, revision):
        """Call it once, after the member's end."""
        records = {record["key"]: record for record in self.first}
        while isinstance(reply := self.watch.next(), dict):
            for event in reply.get("events", ()):
                if int(event["kv"]["mod_revision"]) <= revision:
                    records[event["kv"]["key"]] = None if event.get("type") == "DELETE" else event["kv"]
        return {key: record for key, record in records.items() if record}


class ThreeMembers(ApiServers, OffsiteCase):
    names, member_flags = ["n1", "n2", "n3"], []

    def setUp(self):
        super().setUp()
        self.proxy = SpoilingProxy(self, start_rclone(self))
        use_bucket(self, self.proxy.port)
        self.sh("mv secret.key offsite.key")
        del self.env["KVCTL_IDENTITY"]
        self.lives = 0

    def start_site(self):
        self.lives += 1
        if self.lives > 1 and "w" in self.names:
            self.bootstrap(self.names[:-1], *self.member_flags, absent=["w"])
            self.run_member("w", *self.first_start("w", self.names), *self.member_flags, "--initial-cluster-state=existing")
        else:
            self.bootstrap(self.names, *self.member_flags)
        self.model = Model(self, "n1")
        self.start_apiservers(["n1"], first_map=f"life-{self.lives}")
        self.kubectl = f"{kubernetes_program('kubectl')} --kubeconfig kubeconfig"
        self.sh(f"{self.kubectl} config set-cluster test --server https://{HOST}:{self.api_ports['n1']} --certificate-authority ca.crt; "
                f"{self.kubectl} config set-credentials admin --token token; "
                f"{self.kubectl} config set-context test --cluster test --user admin; {self.kubectl} config use-context test")
        for program in ("kube-controller-manager", "kube-scheduler"):
            self.background(program, f"{kubernetes_program(program)} --kubeconfig kubeconfig --secure-port 0")
        copy = manuals_command("kvctl offsite copy", URL=self.url, PUBLIC_KEY=self.recipient)
        self.spawn("uploader", ["bash", "-c", f"ETCDCTL_ENDPOINTS={self.endpoints()} exec {copy}"], "Copied a base")

    def assert_controllers_work(self):
        name = f"web-{self.lives}"
        self.sh(f"{self.kubectl} create deployment {name} --image web.invalid/web")
        self.eventually(f"{self.kubectl} get pods -l app={name} -o jsonpath='{{..reason}}' | grep Unschedulable")

    def destroy_site(self):
        """Returns the ConfigMaps that were acknowledged, with their times."""
        writer = Writer(self, lambda number: self.create("n1", f"map-{self.lives}-{number}", timeout=3), pause=0.02)
        time.sleep(random.uniform(LOST_SECONDS_MAX, LOST_SECONDS_MAX + 10))  # The disaster comes at any point of the uploader's interval.
        site = [name for name in self.nodes if name != "s3"]
        for name in site:
            self.nodes[name].kill()
        self.destroyed_at = time.monotonic()
        writer.stopping.set()
        for name in site:
            self.kill(name)
            del self.nodes[name]
        self.sh("rm -r *.etcd")
        writer.task.result()
        return writer.acknowledged

    def restore_site(self):
        """Returns the revision. Each life of the cluster has its own folder."""
        url = max(json.loads(self.sh(f"kvctl offsite list '{self.url}' -w json")), key=lambda span: span["until"])["url"]
        outputs = {self.sh(manuals_command("kvctl snapshot restore", URL=url, DATA_DIR=f"{name}.etcd")).replace(name, "")
                   for name in self.names if name != "w"}
        self.assertEqual(len(outputs), 1)
        return int(re.search(r"at revision (\d+)", outputs.pop())[1])

    def test_a_lost_site_comes_back_with_all_but_its_last_seconds(self):
        self.start_site()
        self.assert_controllers_work()
        for _ in range(DISASTERS):
            maps = self.destroy_site()
            revision = self.restore_site()
            expected = self.model.records_at(revision)
            self.start_site()
            self.assertTrue({record["key"]: record for record in self.model.first} == expected, f"the state is not that of revision {revision}")
            present = {item["metadata"]["name"] for item in self.request("n1")["items"]}
            lost_seconds = self.destroyed_at - min((created for name, created in maps if name not in present), default=self.destroyed_at)
            print(f"{len(expected)} keys at revision {revision}; the last {lost_seconds:.1f} s are missing", flush=True)
            self.assertLess(lost_seconds, LOST_SECONDS_MAX)
            self.assert_controllers_work()


class WithAWitness(ThreeMembers):
    names, member_flags = ["n1", "n2", "w"], ["--initial-witness=w"]

    def test_an_idle_control_plane_sends_one_small_object_in_each_interval(self):
        self.start_site()
        self.assert_controllers_work()
        self.await_copied()
        first = len(self.proxy.requests)
        wait_for(lambda: len(self.proxy.requests) > first, self.logs)
        begun, first = time.monotonic(), len(self.proxy.requests)
        time.sleep(60.5)  # six intervals
        requests, size = daily_traffic(self.proxy.requests[first:], time.monotonic() - begun)
        print(f"an idle control plane: {requests:,.0f} requests and {size / 1e6:,.0f} MB of log a day")
        self.assertLess(requests, 10_000)
        self.assertLess(size, 100e6)
