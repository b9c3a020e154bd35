"""A test case that is a cluster, a user for it, and a client that writes all the time."""
import shlex
import unittest

from harness.cluster import BOUNDS_SPEED, BUILD, KVCTL, Cluster
from harness.writer import KvctlShell, Writer

OLDER = BUILD / "older/build/bin"


class SecureCase(Cluster, unittest.TestCase):
    def setUp(self):
        self.enterContext(self)

    def add_alice(self):
        self.sh("kvctl user add alice; kvctl role add app; kvctl role grant-permission app readwrite app/ --prefix;"
                "kvctl user grant-role alice app")

    def writer(self, name, flags="", kvctl=KVCTL):
        shell = self.enterContext(KvctlShell([kvctl, *shlex.split(flags), "--command-timeout=30s", "repl"], cwd=self.dir, env=self.env))
        writer = Writer(self, lambda number: shell.run(f"put app/{name}/{number} value", "OK"))
        writer.prefix, writer.shell = f"app/{name}/", shell
        return writer

    def check(self, writer, pause_max):
        """Stops the writer. Each write was acknowledged, is there once, and took at most `pause_max` seconds."""
        count = len(writer.finish())
        writer.shell.communicate()
        lines = self.sh(f"kvctl get {writer.prefix} --prefix -w json --text | jq -r '.kvs[] | \"\\(.key_text) \\(.version)\"'")
        self.assertEqual(sorted(lines.splitlines()), sorted(f"{writer.prefix}{number} 1" for number in range(count)))
        print(f"{self.id().rpartition('.')[2]}, {writer.prefix}: {count} writes, none lost, the longest took {writer.longest * 1000:.0f} ms")
        self.assertLess(writer.longest, pause_max if BOUNDS_SPEED else 10)
