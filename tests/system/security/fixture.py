"""A cluster with keys, set up as deploy/README.md says, and a client that writes all the time."""
import shlex
import subprocess
import tempfile
import threading
import time
import unittest
from pathlib import Path

from everyday.fixture import BOUNDS_SPEED, BUILD, KVCTL, KVD, PATIENCE, SANITIZER_OPTIONS, read_line, wait_for
from harness.ports import reserve_ports

OLDER = BUILD / "older/build/bin"


class SecureCase(unittest.TestCase):
    """Each test has a directory, which is also its home. Node NAME has NAME/kvd.toml, NAME.data and NAME.log."""

    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = {"PATH": f"{KVCTL.parent}:/usr/bin:/bin:/usr/sbin", "HOME": str(self.dir)} | SANITIZER_OPTIONS
        self.nodes = {}
        self.addCleanup(self.stop_all)

    def stop_all(self):
        for node in self.nodes.values():
            node.kill()
            node.wait()

    def attempt(self, script, stdin=b""):
        return subprocess.run(["bash", "-eo", "pipefail", "-c", script], input=stdin, capture_output=True,
                              env=self.env, cwd=self.dir, timeout=2 * PATIENCE)

    def sh(self, script, stdin=b""):
        done = self.attempt(script, stdin)
        self.assertEqual(done.returncode, 0, (script, done.stderr.decode(), self.logs()))
        return done.stdout.decode()

    def says(self, script, status, text):
        done = self.attempt(script)
        self.assertIn(text, done.stderr.decode())
        self.assertEqual(done.returncode, status, done.stderr)

    def eventually(self, script):
        wait_for(lambda: self.attempt(script).returncode == 0, lambda: f"{self.attempt(script)}{self.logs()}")

    def logs(self):
        return "".join(f"\n{log.name}:\n{log.read_text()[-1500:]}" for log in sorted(self.dir.glob("*.log")))

    def log(self, name):
        return (self.dir / f"{name}.log").read_text()

    def place(self, name):
        """NAME=HOST:PORT, with room for the ports that follow."""
        return f"{name}=127.0.0.1:{reserve_ports(4)}"

    def start(self, name, *flags, kvd=KVD, prefix=(), wait=True):
        log = self.dir / f"{name}.log"
        known = log.stat().st_size if log.exists() else 0
        with log.open("ab") as output:
            self.nodes[name] = subprocess.Popen([*prefix, kvd, "--config", f"{name}/kvd.toml", "--data-dir", f"{name}.data", *flags],
                                                stderr=output, cwd=self.dir, env=self.env)
        if wait:
            wait_for(lambda: b" serves" in log.read_bytes()[known:], lambda: f"{name} to serve" + self.logs())

    def stop(self, name):
        self.nodes[name].terminate()
        self.nodes.pop(name).wait(PATIENCE)

    def restart(self, name, key_file=None, **options):
        self.stop(name)
        if key_file:
            self.sh(f"cp {key_file} {name}/kvd.key")
        self.start(name, **options)

    def start_all(self, names, *flags, **options):
        for name in names:
            self.start(name, *flags, wait=False, **options)
        for name in names:
            wait_for(lambda: " serves" in self.log(name), self.logs)

    def found(self, count=3, *flags):
        names = [f"n{number}" for number in range(1, count + 1)]
        self.sh("kvctl keys create " + " ".join(self.place(name) for name in names))
        self.start_all(names, *flags)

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
