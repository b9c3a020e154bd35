"""Settings that change while a node runs, and what a mistake in the file is answered with."""
import json
import signal

from harness.cluster import wait_for
from kvd.fixture import OperatedCase

# A line, and the fix that its message has.
MISTAKES = {
    'nmae = "n1"': "did you mean 'name'",
    'data_dir = "d"': "did you mean 'data-dir'",
    'name = "node one"': "letters, digits",
    'data-dir = ""': "leave it out",
    'data-dir = "~/kvbus"': "write it out",
    'listen-client = "10.0.0.1:4370"': "tcp://HOST:PORT",
    'listen-client = "tcp://eth77:4370"': "name an IP address",
    'listen-peer = "tcp://127.0.0.1:4370"': "--listen-client takes that port",
    'listen-http = "http://127.0.0.1:4372"': "such as 127.0.0.1:4372",
    'listen-http = 4372': "HOST:PORT",
    'http-public = "yes"': "true or false",
    'listen-plain = "tcp://127.0.0.1:4375"': "put its kvd.key beside",
    'require-keys = 1': "true or false",
    'audit = "all"': "one of off, changes, writes",
    'advertise-client = "tcp://0.0.0.0:4370"': "an address that others can connect to",
    'advertise-peer = "10.0.0.1"': "tcp://HOST:PORT",
    'advertise-etcd = "10.0.0.1:2379"': "http://",
    'initial-cluster = ["n1=tcp://127.0.0.1:4371"]': "in one string, with commas",
    'initial-cluster = "n1=10.0.0.1"': "NAME=tcp://HOST:PORT",
    'initial-cluster = "n2=tcp://10.0.0.2:4371"': "does not name this member",
    'join = "10.0.0.2"': "tcp://HOST:PORT",
    'new-addresses = "n2=tcp://10.0.0.2:4371"': "with n1=",
    'no-auto-promote = "no"': "true or false",
    'heartbeat-interval = 100': "such as 50ms",
    'election-timeout = "100ms"': "at least five heartbeat intervals",
    'leader-timeout = "1s"': "or 0s for none",
    'request-timeout = "5 s"': "such as 5s",
    'disk-free-min = "1GB"': "such as 64MiB",
    'memory-limit = "2G"': "such as 2GiB",
    'memory-limit = "64MiB"\nhistory-bytes = "128MiB"': "give more, or keep less",
    'memory-budget = 512': "at least 64MiB",
    'history-min-age = 10': "such as 10m",
    'history-bytes = 1000': "at least 1MiB",
    'history-revisions = -1': "a number from 0",
    'history-age = "7 days"': "such as 90s or 24h",
    'snapshot-log-bytes = 10000': "at least 1MiB",
    'snapshot-log-percent = "50%"': "a number from 0 to 1000",
    'snapshot-log-kept = "16M"': "such as 16MiB",
    'archive-dir = "n1.kvbus/archive"': "outside of --data-dir",
    'archive-age = "8w"': "such as 192h",
    'max-txn-ops = 0': "a number from 1",
    'io-threads = 16': "a number from 1 to 8",
    'log-level = "warning"': "one of debug, info, warn, error",
    'log-format = "JSON"': "text or json",
}
IN_THE_SECTION = {
    ("kvd", 'log-level = "info"'): "move it above",
    ("kvetcd", 'cert_file = "a"'): "did you mean 'cert-file'",
    ("kvetcd", 'listen-client-urls = "127.0.0.1:2379"'): "http://",
    ("kvetcd", 'max-learners = 0'): "a number from 1",
}


class Settings(OperatedCase):
    def reload(self, answer):
        before = self.log("n1").count(answer)
        self.nodes["n1"].send_signal(signal.SIGHUP)
        wait_for(lambda: self.log("n1").count(answer) > before, self.logs)

    def in_force(self, name):
        row, = self.rows(f"config {name}")
        return row["value"], row["origin"], row["pending"]

    def test_each_mistake_is_told_with_file_line_key_and_fix(self):
        cases = [("kvd", "", line, fix) for line, fix in MISTAKES.items()]
        cases += [(program, "[etcd]", line, fix) for (program, line), fix in IN_THE_SECTION.items()]
        for program, section, line, fix in cases:
            with self.subTest(line):
                (self.dir / "my.toml").write_text(f"# mine\n{section}\n{line}\n")
                done = self.attempt(f"{program} --config my.toml --check-config")
                self.assertNotEqual(done.returncode, 0)
                for part in ("my.toml:3: ", line.split()[0], fix):
                    self.assertIn(part, done.stderr.decode())
        self.says("KVD_LOG_LEVEL=loud kvd --check-config", 3, "KVD_LOG_LEVEL: --log-level: 'loud'")

    def test_sighup_changes_what_can_change_and_tells_of_the_rest(self):
        self.operate(1, environment=["KVD_REQUEST_TIMEOUT=7s"])
        self.assertEqual([self.in_force(name) for name in ("data-dir", "request-timeout", "max-txn-ops")],
                         [("n1.data", "flag", ""), ("7s", "KVD_REQUEST_TIMEOUT", ""), ("128", "default", "")])
        good = (self.dir / "n1/kvd.toml").read_text()
        line = self.configure("n1", 'io-threads = 3\nrequest-timeout = "1s"\ndisk-free-min = "4000000GiB"')
        self.reload("settings that changed: 1")
        self.assertIn("the setting disk-free-min is '4000000GiB' now, and was '64MiB'", self.log("n1"))
        self.assertIn("the setting io-threads stays '1': it becomes '3' with the next start", self.log("n1"))
        self.assertEqual(self.in_force("disk-free-min"), ("4000000GiB", f"n1/kvd.toml:{line}", ""))
        self.assertEqual(self.in_force("io-threads"), ("1", "default", "'3' with the next start"))
        self.assertEqual(self.in_force("request-timeout")[0], "7s")
        wait_for(lambda: self.get("n1", "/health")[0] == 503, self.logs)
        self.assertIn("NOSPACE", self.get("n1", "/")[1])

        (self.dir / "n1/kvd.toml").write_text(good + 'max-txn-ops = 5\nlog-level = "loud"\n')
        self.reload("the settings stay as they are: n1/kvd.toml:")
        (self.dir / "n1/kvd.toml").unlink()
        self.reload("the settings stay as they are: --config: n1/kvd.toml cannot be read")
        self.assertEqual(self.in_force("max-txn-ops")[0], "128")
        (self.dir / "n1/kvd.toml").write_text(good)
        self.reload("the setting disk-free-min is '64MiB' now")
        self.eventually("kvctl put k v")
        self.says("kvctl config memory", 3, 'there is no "memory"')

    def test_a_sighup_during_the_start_ends_nothing(self):
        self.operate(1)
        self.stop("n1")
        self.delay_syncs("n1", 1_000_000)
        self.start("n1", wait=False)
        wait_for(lambda: self.get("n1", "/livez")[0] == 200, self.logs)
        self.nodes["n1"].send_signal(signal.SIGHUP)
        self.delay_syncs("n1", 0)
        wait_for(lambda: "was read again" in self.log("n1"), self.logs)

    def test_each_line_of_a_json_log_is_json(self):
        self.operate(1, 'log-format = "json"')
        (self.dir / "n1/kvd.toml").write_bytes(b'"a \\"quoted\\"\\nkey \\u00e4" = 1\n')
        self.reload("unknown key")
        self.stop("n1")
        lines = [json.loads(line) for line in self.log("n1").splitlines()]
        self.assertEqual({tuple(line) for line in lines}, {("time", "level", "message")})
        self.assertIn('a "quoted"\nkey \u00e4', next(line["message"] for line in lines if line["level"] == "error"))
        refusal = self.attempt("kvd --log-format json --data-dir /dev/null/$'\\xff' --listen-client tcp://127.0.0.1:1").stderr
        self.assertIn("/dev/null/\ufffd", json.loads(refusal)["message"])
