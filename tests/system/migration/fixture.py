"""An etcd, and beside it members of kvbus-etcd that are to take over its client ports.

KVBUS_TEST_ETCD names a directory with another etcd and etcdctl than Debian's."""
import http.client
import json
import os
import shlex
import subprocess
import sys
import unittest
from pathlib import Path

from etcd_api.fixture import b64
from etcd_member.fixture import MemberCase
from harness.cluster import BUILD, PATIENCE, wait_for
from harness.ports import reserve_ports
from harness.writer import Writer

ALL = {"key": b64("\0"), "range_end": b64("\0")}
FINISHED = "the migration is finished"


def reference_etcd():
    """The directory of etcd 3.5."""
    fetch = Path(__file__).resolve().parents[3] / "tools/comparison/fetch_reference_etcd"
    if subprocess.run([fetch, BUILD / "reference-etcd"]).returncode != 0:
        raise unittest.SkipTest("the reference etcd cannot be fetched")
    return BUILD / "reference-etcd/usr/bin"


class MigrationCase(MemberCase):
    """Member mN of kvbus replaces the process eN, at the client port of mN."""
    scheme = "http"
    etcd_programs = os.environ.get("KVBUS_TEST_ETCD")

    def setUp(self):
        super().setUp()
        if self.etcd_programs:
            self.env["PATH"] = f"{self.etcd_programs}:{self.env['PATH']}"
        self.env["TMPDIR"] = str(self.dir)
        self.etcd_commands = {}

    def url(self, name):
        return f"{self.scheme}://127.0.0.1:{self.port_of(name)}"

    def listen_urls(self, name):
        return self.url(name)

    def start_etcd(self, count=1, *flags):
        self.names = [f"m{number}" for number in range(1, count + 1)]
        peers = self.etcd_peers = {name: f"http://127.0.0.1:{reserve_ports(1)}" for name in self.names}
        for name, peer in peers.items():
            self.etcd_commands["e" + name[1:]] = [
                "etcd", f"--name={name}", f"--data-dir=e{name[1:]}.data", f"--listen-client-urls={self.listen_urls(name)}",
                f"--advertise-client-urls={self.url(name)}", f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                "--initial-cluster=" + ",".join(map("=".join, peers.items())), *flags]
        self.restart_etcd()

    def restart_etcd(self):
        logged = {name: len(self.log(name)) if name in self.nodes else 0 for name in self.etcd_commands}
        for name, command in self.etcd_commands.items():
            self.spawn(name, command)
        for name in self.etcd_commands:
            wait_for(lambda: "serving client" in (log := self.log(name)[logged[name]:]) or "serving insecure client" in log, self.logs)

    def start_kvbus(self, *flags):
        for name in self.names:
            self.run_member(name, *self.first_start(name, self.names), "--initial-cluster-state=migration",
                            f"--listen-client-urls={self.listen_urls(name)}", f"--advertise-client-urls={self.url(name)}", *flags, wait=False)
        for name in self.names:
            self.wait_for_log(name, "ready to serve")

    def start_both(self, count=1):
        self.start_etcd(count)
        self.start_kvbus()
        self.put("first", "key", node="m1")

    def start_proxy(self, target="m1", delay=0):
        """Returns its URL."""
        arguments = map(str, (self.port_of("proxy"), self.port_of(target), delay))
        self.spawn("proxy", [sys.executable, Path(__file__).with_name("proxy.py"), *arguments], "listening")
        return self.url("proxy")

    def migrate(self, flags=""):
        return f"kvbus-migrate --from {','.join(map(self.url, self.names))} --to m1.etcd {flags}"

    def stopping_by(self, script, flags=""):
        return self.migrate(f"--cutover --stop-etcd {shlex.quote(script)} {flags}")

    def await_stop_request(self, flags=""):
        self.spawn("cutover", ["bash", "-c", "exec " + self.migrate(f"--cutover {flags}")], "stop all members of etcd now")
        self.ctl_fails("m1", "del first", "corrupt")

    def stays_closed(self, reason):
        wait_for(lambda: reason in self.log("cutover") or self.nodes["cutover"].poll() is not None, self.logs)
        self.says(self.natively("put key value"), 4, "takes no other writes")
        self.assertIn(reason, self.log("cutover"))

    def cutover(self, flags="", signal="KILL"):
        pids = " ".join(str(self.nodes[name].pid) for name in self.etcd_commands)
        return self.stopping_by(f"kill -{signal} {pids}", flags)

    def cut_over(self, flags="", **options):
        """Returns the log of kvbus-migrate."""
        log = self.sh(self.cutover(flags, **options) + " 2>&1")
        self.assertIn(FINISHED, log)
        return log

    def await_exit(self, name, status, text):
        self.assertEqual(self.nodes[name].wait(PATIENCE), status, self.logs())
        self.assertIn(text, self.log(name))

    def natively(self, command):
        return f"kvctl --endpoints ipc://{self.dir}/m1.etcd/kvbus.run/root {command}"

    def contents(self, revision=0):
        reply = self.call("kv/range", ALL | {"revision": revision}, node="m1")
        return int(reply["header"]["revision"]), reply.get("kvs", [])

    def history(self, first, last):
        events = []
        for result in self.watch({"create_request": ALL | {"start_revision": first}}, node="m1"):
            self.assertNotIn("canceled", result)
            events += result.get("events", [])
            if events and int(events[-1]["kv"]["mod_revision"]) >= last:
                return [event for event in events if int(event["kv"]["mod_revision"]) <= last]

    def writer_at(self, name):
        """Its acknowledgements are pairs of a new key and its revision. Writes may fail, as they do during a cutover."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port_of(name), timeout=PATIENCE)
        self.addCleanup(connection.close)

        def put(number):
            key = b64(f"{name}/{number}")
            try:
                connection.request("POST", "/v3/kv/put", json.dumps({"key": key, "value": key}))
                return key, json.load(connection.getresponse())["header"]["revision"]
            except (OSError, KeyError, ValueError, http.client.HTTPException):
                connection.close()
        return Writer(self, put, pause=0.005)
