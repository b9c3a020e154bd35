"""Runs the examples of deploy/CLIENTS.md, without and with TLS. Needs Go, npm, and the packages that the page names."""
import os
import re
import subprocess

from etcd_api.fixture import EtcdCase
from harness.certificates import issue_authority, issue_host
from harness.cluster import BUILD, PATIENCE
from manual.pages import SOURCE, sections_of

OUTPUT = "watched hello\nlocked\n"
GO = f"GO111MODULE=off GOPATH=/usr/share/gocode CGO_ENABLED=0 GOCACHE={BUILD}/compare/go-cache go run"
COMMANDS = {"python": "python3 example.py", "go": f"{GO} example.go", "nodejs": "node example.mjs", "curl": "bash example.sh"}


class Examples(EtcdCase):
    def save(self, section, name):
        (self.dir / name).write_text(re.search(r"(?s)```\w+\n(.*?)```", sections_of(SOURCE / "deploy/CLIENTS.md")[section])[1])

    def run_each(self):
        modules = BUILD / "etcd_tests/node_modules"
        if not (modules / "etcd3").exists():
            subprocess.run(["npm", "install", "--ignore-scripts", "--prefix", modules.parent, "etcd3@1.1.2"], check=True)
        os.symlink(modules, self.dir / modules.name)
        self.env["ENDPOINT"] = f"localhost:{self.ports['n1']}"
        for section, command in COMMANDS.items():
            with self.subTest(section):
                self.save(section, command.split()[-1])
                self.assertEqual(self.sh(command), OUTPUT)
                self.assertEqual(self.sh("kvctl get --prefix ''; kvctl del greeting"), "greeting\nhello\n1\n")

    def test_without_tls(self):
        self.serve()
        self.run_each()

    def test_with_mutual_tls(self):
        issue_authority(self, "ca")
        issue_host(self, "server", "DNS:localhost")
        issue_host(self, "client")
        self.serve(scheme="https", section="".join(f'{setting}-file = "{self.dir / name}"\n' for setting, name in (
            ("cert", "server.crt"), ("key", "server.key"), ("trusted-ca", "ca.crt"))))
        self.env["TLS"] = str(self.dir)
        self.run_each()

    def test_python_and_curl_wait_for_a_held_lock_and_print_no_error(self):
        self.serve()
        self.env["ENDPOINT"] = f"localhost:{self.ports['n1']}"
        self.sh("for key in /locks/printer printer/holder; do kvctl put $key other --ttl 15s; done")  # longer than their leases
        for section in ("python", "curl"):
            self.save(section, COMMANDS[section].split()[-1])
            self.background(section, COMMANDS[section])
        for section in ("python", "curl"):
            self.assertEqual((self.nodes[section].wait(15 + PATIENCE), self.log(section)), (0, OUTPUT))
            self.assertEqual(self.sh("kvctl get /locks/printer"), "")

    def test_zeromq_with_a_key_file_a_dead_node_and_a_held_lock(self):
        self.start_all(self.configure(3, keys=True))
        self.save("plain-zeromq", "example.py")
        self.kill("n1")
        self.spawn("holder", ["kvctl", "--command-timeout=30s", "lock", "printer"], "printer/")
        example = self.spawn("example", ["env", "KEYS=.config/kvbus/kvctl.key", "python3", "-u", "example.py"], "watched")
        self.assertRaises(subprocess.TimeoutExpired, example.wait, 12)  # longer than its lease
        self.stop("holder")
        self.wait_for_log("example", OUTPUT)
        self.assertEqual((example.wait(), self.sh("kvctl get --prefix ''")), (0, "greeting\nhello\n"))
