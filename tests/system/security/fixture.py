"""A test case that is a cluster, a user for it, and a client that writes all the time."""
import shlex
import subprocess
import threading
import time
import unittest

from harness.cluster import BOUNDS_SPEED, BUILD, KVCTL, Cluster, read_line, wait_for

OLDER = BUILD / "older/build/bin"


class SecureCase(Cluster, unittest.TestCase):
    def setUp(self):
        self.enterContext(self)

    def add_alice(self):
        self.sh("kvctl user add alice; kvctl role add app; kvctl role grant-permission app readwrite app/ --prefix;"
                "kvctl user grant-role alice app")

    def writer(self, name, flags="", kvctl=KVCTL):
        writer = Writer(self, f"app/{name}/", [kvctl, *shlex.split(flags), "--command-timeout=30s", "repl"])
        self.addCleanup(writer.stop)
        writer.goes_on()
        return writer

    def check(self, writer, pause_max):
        """Ends it. Each write was acknowledged, is there once, and took no longer than that."""
        writer.goes_on()
        writer.stop()
        self.assertIsNone(writer.failure)
        lines = self.sh(f"kvctl get {writer.prefix} --prefix -w json --text | jq -r '.kvs[] | \"\\(.key_text) \\(.version)\"'")
        self.assertEqual(sorted(lines.splitlines()), sorted(f"{writer.prefix}{number} 1" for number in range(writer.acknowledged)))
        print(f"{self.id().rpartition('.')[2]}, {writer.prefix}: {writer.acknowledged} writes, none lost, "
              f"the longest took {writer.longest * 1000:.0f} ms")
        self.assertLess(writer.longest, pause_max if BOUNDS_SPEED else 10)


class Writer:
    """One process, and so one C++ client, that puts one key after the other."""

    def __init__(self, case, prefix, command):
        self.case, self.prefix = case, prefix
        self.acknowledged, self.longest, self.failure, self.stopping = 0, 0.0, None, False
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                        bufsize=0, cwd=case.dir, env=case.env)
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        while not self.stopping and self.failure is None:
            begun = time.monotonic()
            self.process.stdin.write(f"put {self.prefix}{self.acknowledged} value\n".encode())
            answer = read_line(self.process.stdout)
            self.longest = max(self.longest, time.monotonic() - begun)
            if answer == b"OK\n":
                self.acknowledged += 1
            else:
                self.failure = answer

    def goes_on(self):
        before = self.acknowledged
        wait_for(lambda: self.acknowledged > before + 10 or self.failure, self.case.logs)

    def stop(self):
        self.stopping = True
        self.thread.join()
        if self.process.returncode is None:
            self.process.communicate()
