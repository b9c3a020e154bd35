"""kvbench, `kvctl check perf` and the tables of tools/compare, as a user meets them. No test bounds a speed.

usage: kvbench_test.py DIRECTORY_OF_PROGRAMS [unittest's arguments]
"""
import itertools
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools/comparison"))
import steal
import tables
from harness.cluster import BOUNDS_SPEED
from harness.ports import require_free, reserve_ports
from member import capacity, headline, runner

PROGRAMS = Path(sys.argv.pop(1))
SHORT = ["--seconds=0.5", "--warmup=0"]
USERS_KEYS = ["k", "k0", "kvbench/mine", "/kvctl-check-perf/", "/kvctl-check-perf/k000000000000001"]


def setUpModule():
    signal.signal(signal.SIGINT, signal.default_int_handler)  # kvctl would inherit an ignored one
    port = reserve_ports(2)
    directory = unittest.enterModuleContext(tempfile.TemporaryDirectory())
    os.environ["KVCTL_ENDPOINTS"] = f"tcp://127.0.0.1:{port}"
    node = subprocess.Popen([PROGRAMS / "kvd", "dev", "--nodes=1", f"--base-port={port}", f"--data-dir={directory}"],
                            stdout=subprocess.DEVNULL)
    unittest.enterModuleContext(node)
    unittest.addModuleCleanup(node.terminate)
    for key in USERS_KEYS:
        kvctl("--dial-timeout=60s", "--command-timeout=60s", "put", key, "the user's")


def run(program, *arguments):
    return subprocess.run([PROGRAMS / program, *arguments], capture_output=True, text=True, timeout=120)


def json_lines(program, *arguments):
    done = run(program, *arguments)
    assert done.returncode == 0, done
    return [json.loads(line) for line in done.stdout.splitlines()]


def kvctl(*arguments):
    return json_lines("kvctl", "-w", "json", "--text", *arguments)[0]


def kvbench(*arguments, keys=200):
    """A busy disk may stall a whole short run; then it is made again."""
    for _ in range(20):
        done = run("kvbench", "--json", *SHORT, f"--keys={keys}", *arguments)
        if "no operation ended" not in done.stderr:
            break
    assert done.returncode == 0, done
    return json.loads(done.stdout)


def records(prefix):
    return {record["key_text"]: record for record in kvctl("get", "--prefix", prefix).get("kvs", [])}


def revision():
    return kvctl("get", "k")["header"]["revision"]


class LeavesNothingBehind(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def tearDown(self):
        versions = {key: record["version"] for key, record in records("").items() if not key.startswith("k000000000")}
        self.assertEqual(versions, dict.fromkeys(USERS_KEYS, 1))
        self.assertFalse(kvctl("lease", "list").get("leases"))

    def start(self, program, *arguments, **options):
        process = self.enterContext(subprocess.Popen([PROGRAMS / program, *arguments], stdout=subprocess.PIPE,
                                                     stderr=subprocess.PIPE, text=True, **options))
        self.addCleanup(process.kill)
        return process

    def assert_fails(self, status, text, *command):
        done = run(*command)
        self.assertEqual(done.returncode, status, done)
        self.assertIn(text, done.stderr)


class Kvbench(LeavesNothingBehind):
    def test_load_writes_each_key_once_in_either_loop(self):
        for rate in (0, 5000):
            self.assertEqual(kvbench("load", "--prefix=p/", f"--rate={rate}", "--connections=3")["ops"], 200)
            versions = {key: record["version"] for key, record in records("p/").items()}
            kvctl("del", "--prefix", "p/")
            self.assertEqual(versions, {f"p/k{number:015}": 1 for number in range(200)})

    def test_each_workload_writes_as_often_as_it_should(self):
        kvbench("load")
        for workload, writes_per_op in (("put", 1), ("txn", 1), ("lock", 2), ("get", 0), ("range", 0)):
            with self.subTest(workload):
                before = revision()
                ops = kvbench(workload, "--clients=4")["ops"]
                self.assertGreaterEqual(revision() - before, ops * writes_per_op)
                self.assertEqual(revision() > before, writes_per_op > 0)

    def test_mixed_mostly_reads(self):
        def counts():
            status = kvctl("endpoint", "status")[0]["Status"]
            return status["readsServed"], status["header"]["revision"]

        kvbench("load")
        before = counts()
        reads = writes = 0
        while reads + writes < 5000:  # then the tolerance is more than ten standard deviations
            kvbench("mixed", "--clients=2000")
            reads, writes = (late - early for early, late in zip(before, counts()))
        self.assertAlmostEqual(writes / (reads + writes), 0.1, delta=0.05)

    def test_missing_keys_are_errors(self):
        for workload in ("get", "range", "txn"):
            self.assert_fails(1, "a key is not there", "kvbench", workload, *SHORT, "--prefix=none/", "--no-preload")

    def test_latency_includes_the_wait_for_a_slot(self):
        # One slot serves one operation at a time. Timed from their sending, half of the operations could not take
        # more than twice their share of the run. load sends all that are due; get ends with a backlog.
        for workload in ("load", "get"):
            figures = kvbench(workload, "--rate=5000000", "--clients=1", keys=1000)
            self.assertEqual(figures["unsent"] > 0, workload == "get")
            if BOUNDS_SPEED:  # one long stall takes most of a run, and delays few operations
                self.assertGreater(figures["p50_us"], 2 * figures["secs"] * 1e6 / figures["ops"])

    def test_watch_counts_events_and_is_plotted(self):
        before = revision()
        figures = kvbench("watch", "--watchers=200", "--rate=100", "--connections=2", f"--plot={self.directory}/a.svg")
        self.assertGreater(figures["ops"], revision() - before)
        lines = ElementTree.parse(self.directory / "a.svg").findall(".//*[@class='series']")
        self.assertEqual(len(lines), 5)
        for line in lines:
            self.assertRegex(line.get("d"), r"^M[MLh\d. ]+$")

    def test_failover_uses_nodes_of_its_own_and_removes_them(self):
        port, before = reserve_ports(6), revision()
        for fault in ("kill", "stop"):
            bench = self.start("kvbench", "failover", "--json", "--runs=1000", *SHORT, f"--fault={fault}",
                               f"--base-port={port}", env=os.environ | {"TMPDIR": str(self.directory)})
            trial = json.loads(bench.stdout.readline() or self.fail(bench.stderr.read()))
            self.assertEqual(trial["fault"], fault)
            self.assertGreaterEqual(trial["terms"], 1)
            bench.send_signal(signal.SIGINT)
            self.assertEqual(bench.wait(60), 1)
            self.assertEqual(list(self.directory.iterdir()), [])
            require_free(range(port, port + 6))
        self.assertEqual(revision(), before)
        with socket.create_server(("127.0.0.1", port + 4)):
            self.assert_fails(1, f"port {port + 4} is in use", "kvbench", "failover", f"--base-port={port}")

    def test_a_wrong_flag_is_named(self):
        for workload, flag in (("put", "--watchers=5"), ("put", "--rate=-1"), ("put", "--tick=0"),
                               ("put", "--seconds=nan"), ("put", f"--plot={self.directory}/no/a.svg"),
                               ("mixed", "--read-percent=101"), ("range", "--range-size=100001"),
                               ("watch", "--value-size=7"), ("watch", "--watchers=9000"), ("lock", "--locks=65"),
                               ("failover", f"--kvd={self.directory}/none"),
                               ("failover", f"--endpoints={os.environ['KVCTL_ENDPOINTS']}")):
            self.assert_fails(128, flag.partition("=")[0], "kvbench", workload, flag)


class CheckPerf(LeavesNothingBehind):
    def test_the_exit_status_is_the_verdict(self):
        before = revision()
        done = run("kvctl", "check", "perf", "--load=m", "--duration=1s", "-w", "json")
        verdict = json.loads(done.stdout)
        self.assertEqual(done.returncode, 0 if verdict["pass"] else 1)
        self.assertGreater(revision() - before, verdict["writes_per_second"])

    def test_cleans_up_when_interrupted(self):
        first = revision() + 1
        check = self.start("kvctl", "check", "perf", "--duration=1h")
        kvctl("watch", "--prefix", "/kvctl-check-perf/", f"--rev={first}", "--count=1")
        check.send_signal(signal.SIGINT)
        self.assertEqual(check.wait(60), 1)
        self.assertIn("interrupted", check.stderr.read())

    def test_a_wrong_flag_is_named(self):
        for flag, value in (("--load", "xxl"), ("--duration", "0s"), ("--duration", "soon")):
            self.assert_fails(128, flag, "kvctl", "check", "perf", flag, value)


class CompareTables(unittest.TestCase):
    def test_ratios_are_of_medians(self):
        runs = [{"peer": peer, "workload": "put", "c": 256, "ops_per_s": 1000 * speed, "p50_us": 8000 / speed,
                 "p99_us": 80_000 / speed, "server_cpu_us_per_op": 200 / speed, "snapshot": speed < 90}
                for peer, speeds in (("kvbus", (90, 10, 40)), ("etcd", (2, 9, 1))) for speed in speeds]
        text = " ".join(tables.report(runs).split())
        self.assertIn("| put | 256 | kvbus | 40,000 | 200 us | 2.00 ms | 5.00 us | 10,000 to 90,000 |", text)
        self.assertIn("| ratio | 20.0 | 0.0500 | 0.0500 | 0.0500 |", text)
        self.assertIn("a snapshot in 2 of its 3 runs", text)

    def test_each_fault_has_its_row_and_elections_add_up(self):
        trials = [{"fault": fault, "new_leader_us": 1000 * ms, "next_write_us": 1000 * (ms + 1)}
                  for fault, ms in (("kill", 5), ("stop", 350), ("stop", 700), ("stop", 360))]
        self.assertIn("| silent (SIGSTOP) | 3 | 360 ms | 361 ms | 701 ms |", " ".join(tables.failover(trials).split()))
        self.assertIn("2 runs under load: 3.", tables.elections([{"elections": 1}, {"elections": 2}, *trials]))

    def test_the_headline_fails_on_the_wrong_side_of_a_bound(self):
        cost, speed = headline.Figure("a", "CPU", 0.8, "Cost"), headline.Figure("b", "calls per second", 2, "Speed")
        self.assertEqual(headline.violations({cost: (79, 100), speed: (201, 100)}), [])
        self.assertEqual(len(headline.violations({cost: (81, 100), speed: (199, 100)})), 2)
        chart = ElementTree.fromstring(headline.chart({cost: (50, 100), speed: (400, 100)}, ["ours", "theirs"]))
        self.assertEqual([bar.get("width") for bar in chart.findall("{*}rect[@x]")], ["100", "200", "200", "50"])
        self.assertLessEqual({figure.row for figure in headline.FIGURES}, {*runner.ROWS, *runner.SLOW_DISK_ROWS})

    def test_the_search_for_the_capacity_ends_just_below_it(self):
        def found_below(limit, wrong_trial=None):
            search = capacity.Search()
            for trial in itertools.count():
                if search.is_complete():
                    return search.result()
                search.note(has_passed=(search.factor <= limit) != (trial == wrong_trial))

        for limit in (0.3, 1.9, 2, 7.3, 100):
            found = found_below(limit)
            self.assertTrue(limit / capacity.RESOLUTION <= found <= limit, (limit, found))
        self.assertEqual(found_below(0), 0)
        for wrong_trial in range(15):
            self.assertAlmostEqual(found_below(7.3, wrong_trial), 7.3, delta=0.7, msg=wrong_trial)

    def test_a_busy_host_is_named(self):
        before = [100] * 8
        self.assertEqual(steal.report(before, [199, *before[1:7], 101]), "Steal time: 1.0 % of the cores.")
        self.assertRegex(steal.report(before, [175, *before[1:7], 125]), "25.0 %.*measure again")


unittest.main()
