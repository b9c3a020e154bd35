"""A kube-apiserver under steady writes moves from three members of etcd 3.5 to kvbus, by the stop command of the manual.

As under kubeadm, members have mutual TLS and two addresses, and the API server uses the one that is not advertised."""
import functools
import http.client
import itertools
import json
import re
import ssl
import threading
import time

from etcd_api.fixture import b64
from etcd_member.kubernetes import apiserver_command
from harness.certificates import issue_authority, issue_host
from harness.cluster import BOUNDS_SPEED, PATIENCE, wait_for
from harness.ports import reserve_ports
from migration.fixture import MigrationCase, reference_etcd
from migration.hosts import stop_flag_of

MAPS = "/api/v1/namespaces/default/configmaps"
HEADERS = {"Authorization": "Bearer token", "Content-Type": "application/json"}
FLAGS = ("--cert-file=server.crt", "--key-file=server.key", "--trusted-ca-file=ca.crt", "--client-cert-auth",
         "--experimental-watch-progress-notify-interval=5s")
CLIENT = "--cacert ca.crt --cert client.crt --key client.key"
LOCAL, ADVERTISED = "127.0.0.1", "127.0.0.2"
WRITERS = 4
SECRETS = 500  # of 100 KB


class Kubernetes(MigrationCase):
    scheme = "https"

    def url(self, name, host=ADVERTISED):
        return f"https://{host}:{self.port_of(name)}"

    def listen_urls(self, name):
        return f"{self.url(name, LOCAL)},{self.url(name)}"

    def call_steadily(self, name, host, step):
        """Repeats step(post) on one connection, which it keeps for as long as the server does."""
        context = ssl.create_default_context(cafile=self.dir / "ca.crt")
        context.load_cert_chain(self.dir / "client.crt", self.dir / "client.key")
        connection = http.client.HTTPSConnection(host, self.port_of(name), timeout=PATIENCE, context=context)

        def post(path, **fields):
            connection.request("POST", f"/v3/kv/{path}", json.dumps({"key": b64("counter")} | fields))
            return json.load(connection.getresponse())

        while not self.is_over:
            try:
                step(post)
            except (OSError, KeyError, ValueError, http.client.HTTPException):
                connection.close()
            time.sleep(0.05)  # the rate of the load
        connection.close()

    def count(self, post):
        self.counted = max(int(post("put")["header"]["revision"]), self.counted)

    def read(self, address, post):
        least, reply = self.counted, post("range")
        self.reads.append((address, reply["header"]["cluster_id"], int(reply["kvs"][0]["mod_revision"]) < least))

    def start_readers(self):
        """At each address, one thread writes a key and another reads it. Returns the threads."""
        self.counted, self.reads = 0, []
        threads = [threading.Thread(target=self.call_steadily, args=[*address, step], daemon=True)
                   for address in itertools.product(self.names, (LOCAL, ADVERTISED))
                   for step in (self.count, functools.partial(self.read, address))]
        for thread in threads:
            thread.start()
        return threads

    def check_reads(self):
        self.assertEqual([read for read in self.reads if read[2]], [])
        self.assertEqual(len(set(self.reads)), 2 * 2 * len(self.names), "both clusters have answered at each address")
        print(f"{len(self.reads)} linearizable reads, none stale")

    def start_lock(self):
        self.spawn("holder", f"etcdctl --endpoints {self.url('m1', LOCAL)} {CLIENT} lock printer".split(), "printer/")
        self.background("rival", f"etcdctl --endpoints {self.url('m2')} {CLIENT} lock printer")

    def check_lock(self):
        self.assertIsNone(self.nodes["holder"].poll(), self.log("holder"))
        self.assertNotIn("printer/", self.log("rival") + self.log("late-rival"))
        self.stop("holder")
        wait_for(lambda: "printer/" in self.log("rival") + self.log("late-rival"), self.logs)
        print("the lock had one holder throughout")

    def api(self, path, body=None):
        connection = http.client.HTTPSConnection("127.0.0.1", self.api_port, timeout=3 * PATIENCE, context=self.trust)
        connection.request("POST" if body else "GET", path, body and json.dumps(body), HEADERS | {"Connection": "close"})
        return connection.getresponse()

    def start_apiserver(self):
        self.api_port, self.trust = reserve_ports(1), ssl.create_default_context(cafile=self.dir / "ca.crt")
        self.background("apiserver", f"{apiserver_command(self, ','.join(self.url(name, LOCAL) for name in self.names), 'server')} "
                        "--etcd-cafile ca.crt --etcd-certfile client.crt --etcd-keyfile client.key --etcd-compaction-interval 1m "
                        f"--bind-address 127.0.0.1 --secure-port {self.api_port} --advertise-address 127.0.0.1 --endpoint-reconciler-type none")
        self.eventually(f"for path in readyz api/v1/namespaces/default; do curl -fs --cacert ca.crt -H 'Authorization: Bearer token' "
                        f"https://127.0.0.1:{self.api_port}/$path; done")

    def write_steadily(self, writer):
        for number in itertools.takewhile(lambda _: not self.is_over, itertools.count()):
            with self.api(MAPS, {"metadata": {"name": f"w{writer}-{number}"}, "data": {"text": "v" * 2000}}) as response:
                reply = json.load(response)
            if response.status == 201:
                self.acknowledged[reply["metadata"]["name"]] = reply["metadata"]["resourceVersion"]
                self.times.append(time.monotonic())
            time.sleep(0.02)  # the rate of the load

    def watch_maps(self, response):
        for event in map(json.loads, response):
            self.events.append((event["type"], *map(event["object"]["metadata"].get, ("name", "resourceVersion"))))

    def cache_fills(self):
        samples = re.findall(r"(?m)^apiserver_watch_cache_initializations_total(\S+) (\d+)$", self.api("/metrics").read().decode())
        self.assertGreater(len(samples), 40)
        return dict(samples)

    def writes_go_on_for(self, seconds):
        end = time.monotonic() + seconds
        wait_for(lambda: self.times and self.times[-1] > end, self.logs)

    def test_no_write_is_lost_and_no_cache_relists(self):
        self.env["PATH"] = f"{reference_etcd()}:{self.env['PATH']}"
        issue_authority(self, "ca")
        issue_host(self, "server", f"IP:{LOCAL},IP:{ADVERTISED}")
        issue_host(self, "client", common_name="kube-apiserver-etcd-client")
        self.start_etcd(3, *FLAGS)
        self.start_apiserver()
        for number in range(SECRETS):
            secret = {"metadata": {"name": f"s{number}"}, "stringData": {"text": "s" * 100_000}}
            with self.api("/api/v1/namespaces/default/secrets", secret) as response:
                self.assertEqual(response.status, 201)
        self.start_kvbus(*FLAGS)

        self.acknowledged, self.times, self.events, self.is_over = {}, [], [], False
        threading.Thread(target=self.watch_maps, args=[self.api(f"{MAPS}?watch=1")], daemon=True).start()
        writers = [threading.Thread(target=self.write_steadily, args=[number], daemon=True) for number in range(WRITERS)]
        for writer in writers:
            writer.start()
        writers += self.start_readers()
        self.start_lock()
        self.writes_go_on_for(10)
        fills = self.cache_fills()
        cutover = self.background("cutover", self.migrate(f"--cutover {CLIENT} {stop_flag_of('KUBERNETES.md', self)}"))
        try:
            self.assertEqual(cutover.wait(5 * PATIENCE), 0)
        finally:
            print(self.log("cutover"))
        self.background("late-rival", f"etcdctl --endpoints {self.url('m3')} {CLIENT} lock printer")
        for _ in range(7):  # through the next compaction
            self.writes_go_on_for(10)
        self.is_over = True
        for writer in writers:
            writer.join()

        self.check_reads()
        self.check_lock()
        stored = {item["metadata"]["name"]: item["metadata"]["resourceVersion"] for item in json.load(self.api(MAPS))["items"]}
        self.assertEqual(self.acknowledged.items() - stored.items(), set())
        wait_for(lambda: len(self.events) >= len(stored), self.logs)
        self.assertTrue(self.events == [("ADDED", *item) for item in sorted(stored.items(), key=lambda item: int(item[1]))])
        counted = self.sh(self.natively("get /registry/configmaps/default/ --prefix --count-only -w json"))
        self.assertEqual(json.loads(counted)["count"], len(stored))
        self.assertEqual(self.cache_fills(), fills)
        pause = max(later - earlier for earlier, later in itertools.pairwise(sorted(self.times)))
        print(f"{len(self.acknowledged)} acknowledged writes, none lost; 0 of {len(fills)} watch caches relisted; longest pause {pause:.2f} s")
        self.assertTrue(pause < 5 or not BOUNDS_SPEED)
