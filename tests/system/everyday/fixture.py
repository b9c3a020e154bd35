"""One node for each class of tests, and kvctl aimed at it."""
import os
import select
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from harness.ports import reserve_ports

BUILD = Path(os.environ.get("KVBUS_TEST_BUILD", Path(__file__).resolve().parents[3] / "build"))
KVCTL = Path(os.environ.get("KVBUS_TEST_KVCTL", BUILD / "bin/kvctl"))
KVD = Path(os.environ.get("KVBUS_TEST_KVD", BUILD / "bin/kvd"))
PATIENCE = int(os.environ.get("KVBUS_TEST_PATIENCE", 40))  # seconds
BOUNDS_SPEED = "KVBUS_TEST_SPEED" in os.environ  # see tests/support/speed.h
SANITIZER_OPTIONS = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}


def wait_for(condition, what):
    """`what` is called for the message."""
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, f"waited in vain for {what()}"
        time.sleep(0.005)


def read_line(stream):
    assert select.select([stream], [], [], PATIENCE)[0], "waited in vain for a line"
    return stream.readline()


class KvctlCase(unittest.TestCase):
    @classmethod
    def start_server(cls, *words):
        server = cls.enterClassContext(subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        cls.addClassCleanup(server.kill)
        return server

    @classmethod
    def start_node(cls, name, port=None, kvd=KVD):
        """Returns its process and its endpoint, once it serves."""
        port = port or reserve_ports(2)
        endpoint = f"tcp://127.0.0.1:{port}"
        node = cls.start_server(kvd, f"--data-dir={cls.dir / name}", f"--listen-client={endpoint}",
                                f"--listen-peer=tcp://127.0.0.1:{port + 1}")
        subprocess.run([KVCTL, "--endpoints", endpoint, "--dial-timeout=60s", "--command-timeout=60s", "get", "-"],
                       check=True, stdout=subprocess.DEVNULL)
        return node, endpoint

    @classmethod
    def setUpClass(cls):
        cls.dir = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.node, cls.endpoint = cls.start_node("data")
        # As bare as cron's: no locale.
        cls.env = {"PATH": f"{KVCTL.parent}:{BUILD}/etcd/usr/bin:/usr/bin:/bin", "HOME": str(cls.dir),
                   "KVCTL_ENDPOINTS": cls.endpoint, "KVCTL_COMMAND_TIMEOUT": "60s"}
        cls.env |= SANITIZER_OPTIONS

    def setUp(self):
        self.clear()

    def clear(self):
        self.sh("kvctl del --prefix ''")

    def attempt(self, script, stdin=b"", **options):
        return subprocess.run(["bash", "-eo", "pipefail", "-c", script], input=stdin, capture_output=True,
                              env=self.env, cwd=self.dir, timeout=PATIENCE, **options)

    def sh(self, script, stdin=b"", **options):
        """What a script prints that succeeds without a warning."""
        done = self.attempt(script, stdin, **options)
        self.assertEqual(done.returncode, 0, (script, done.stderr))
        self.assertNotIn(b"Warning", done.stderr)
        return done.stdout

    def says(self, script, status, text, stdin=b""):
        done = self.attempt(script, stdin)
        self.assertIn(text, done.stderr.decode())
        self.assertEqual(done.returncode, status, done.stderr)

    def start(self, command, **options):
        process = subprocess.Popen(["bash", "-c", "exec " + command], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, bufsize=0, env=self.env, cwd=self.dir, **options)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def value(self, key):
        return self.sh(f"kvctl get {key} --print-value-only")[:-1]
