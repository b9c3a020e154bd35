"""What an operator and systemd see of running nodes."""
import json
import re
import socket
import subprocess

from harness.cluster import wait_for
from kvd.fixture import SOURCE, OperatedCase, prometheus_program, queries
from security.fixture import add_alice


class Seeing(OperatedCase):
    def findings(self):
        """But for those that a busy machine brings."""
        return {finding["kind"] for finding in self.doctor_findings()} - {"slow-disk", "saturated", "disk-nearly-full"}

    def test_metrics_and_rules_pass_promtool_and_name_the_same(self):
        promtool = prometheus_program("promtool")
        self.operate()
        self.sh("kvctl put k v; kvctl get k")
        texts = {}
        def has_counted():
            texts.update({name: self.get(name, "/metrics")[1] for name in self.names})
            return all(part in "".join(texts.values()) for part in ('_count{type="put"}', "follower_lag"))
        wait_for(has_counted, self.logs)
        for text in texts.values():
            checked = subprocess.run([promtool, "check", "metrics"], input=text, capture_output=True, text=True)
            self.assertEqual((checked.returncode, checked.stdout + checked.stderr), (0, ""))
        self.assertIn("SUCCESS", self.sh(f"{promtool} check rules --lint-fatal {SOURCE}/deploy/prometheus/alerts.yml"))
        asked = set(re.findall(r"kvbus_\w+", str(queries())))
        self.assertEqual(asked - set(re.findall(r"^kvbus_\w+", "".join(texts.values()), re.MULTILINE)), set())

    def test_lasting_memory_pressure_raises_an_alert_with_the_breakdown(self):
        series = {'memory_pressure{instance="short"}': "0 2 0x13", 'memory_pressure{instance="n1"}': "2x15",
                  'state_memory_bytes{instance="n1"}': f"{300 << 20}x15", 'resident_memory_bytes{instance="n1"}': f"{480 << 20}x15",
                  'resident_memory_bytes{instance="short"}': "1x15"}
        alert = {"exp_labels": {"instance": "n1", "severity": "warning"}, "exp_annotations": {
            "summary": "The RSS of n1 is close to its memory-budget",
            "description": "kvbus_resident_memory_bytes: 480MiB. kvbus_state_memory_bytes: 300MiB. "
                           "Delete keys, close slow clients, or give the member more memory."}}
        (self.dir / "test.yml").write_text(json.dumps({"rule_files": [f"{SOURCE}/deploy/prometheus/alerts.yml"], "tests": [{
            "interval": "1m", "input_series": [{"series": "kvbus_" + name, "values": values} for name, values in series.items()],
            "alert_rule_test": [{"eval_time": "7m", "alertname": "KvbusMemoryPressure", "exp_alerts": [alert]}]}]}))
        self.sh(f"{prometheus_program('promtool')} test rules test.yml >&2")

    def test_a_leader_hands_over_when_it_stops_and_doctor_misses_it(self):
        self.operate()
        wait_for(lambda: all(self.get(name, "/readyz")[0] == 200 for name in self.names) and not self.findings(), self.logs)
        self.assertIn("[+]leader ok", self.get("n1", "/readyz?verbose")[1])
        def restart_leader():
            leader = self.leader()
            self.restart(leader)
            return " is to stop, and hands over its leadership to n" in self.log(leader)
        wait_for(restart_leader, self.logs)  # a leader that has just begun knows no successor yet
        self.stop("n2")
        wait_for(lambda: self.findings() == {"no-answer", "no-margin"}, self.logs)
        self.assertEqual(self.attempt("kvctl doctor").returncode, 5)
        self.assertRegex(self.sh("kvctl top --count 2 --interval 100ms"), r"(?s)n2 +no answer.*Requests a second.*! n2 does not answer")
        self.stop("n1")
        self.stop("n3")  # with nobody to hand over to

    def test_clients_are_listed_and_closed_and_slow_requests_logged(self):
        self.operate(1)
        add_alice(self)
        self.in_background("kvctl --keys alice.key watch app/ --prefix")
        watching = []
        def watches(but=None):
            watching[:] = [row for row in self.rows("client list") if row["watches"] == 1 and row["id"] != but]
            return watching
        wait_for(watches, self.logs)
        self.assertEqual((watching[0]["user"], watching[0]["address"][:10]), ("alice", "127.0.0.1:"))
        self.says("kvctl --keys alice.key client list", 4, "root")
        self.says("kvctl --keys alice.key config", 4, "root")
        self.says("kvctl client close n1 99999", 4, "no connection 99999")
        self.says("kvctl client close n9 1", 3, 'no member is called "n9"')
        closed = watching[0]["id"]
        self.sh(f"kvctl client close n1 {closed}")
        wait_for(lambda: watches(but=closed), self.logs)
        self.assertNotIn(closed, [row["id"] for row in self.rows("client list")])

        self.delay_syncs("n1", 150)
        line = r'a slow request took \d+ ms: remove of the prefix "app/x", by client \d+ at 127.0.0.1:\d+, user alice'
        wait_for(lambda: self.sh("kvctl --keys alice.key del app/x --prefix") and re.search(line, self.log("n1")), self.logs)

    def test_du(self):
        self.operate(1)
        add_alice(self)
        self.sh("kvbench load --prefix big/ --keys 10000 --value-size 100; kvctl put app/a:1 old; kvctl put app/a:1 new;"
                "kvctl put app/a:2 x; kvctl put $'\\xff\\e' x; kvctl put gone/1 x; kvctl del gone/1")
        rows = self.rows("du")
        self.assertEqual([(row["prefix"], row["keys"]) for row in rows], [("big/", 10000), ("gone/", 0), ("app/", 2), (r"\xff\x1b", 1)])
        status = self.rows("endpoint status")[0]["Status"]
        self.assertEqual([sum(row[name] for row in rows) for name in ("bytes", "historyBytes")], [status["bytes"], status["historyBytes"]])
        self.assertEqual([(row["prefix"], row["bytes"]) for row in self.rows("--keys alice.key du app/ --separator :")], [("app/a:", 18)])
        self.assertRegex(self.sh("kvctl du big/ --limit 1"), r"\(all\) \| 10000 \|")
        self.says("kvctl --keys alice.key du", 4, "alice")
        self.says("kvctl du --separator ::", 128, "is not one byte")

    def test_the_watchdog_is_fed_only_while_the_disk_moves(self):
        systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK))
        systemd.bind(str(self.dir / "notify"))
        told = []
        def listen():
            try:
                told.append(systemd.recv(4096).decode())
            except BlockingIOError:
                return told
            return listen()
        def told_within(seconds):
            end = self.metric("n1", "uptime_seconds") + seconds
            listen().clear()
            wait_for(lambda: listen() is None or self.metric("n1", "uptime_seconds") >= end, self.logs)
            return told
        self.operate(1, environment=[f"NOTIFY_SOCKET={self.dir}/notify", "WATCHDOG_USEC=30000000"])
        wait_for(lambda: {"READY=1", "WATCHDOG=1", "STATUS=leader in term 1"} <= set(listen()), lambda: told)
        self.delay_syncs("n1", 1_000_000)
        self.in_background("kvctl put k v")
        wait_for(lambda: listen() and self.metric("n1", "disk_sync_recent_seconds") > 1.5, self.logs)
        told_within(0.5)
        self.assertEqual(told_within(1.5), [])
        self.assertIn("slow-disk: a sync of n1 takes", self.attempt("kvctl doctor").stdout.decode())
        self.delay_syncs("n1", 0)
        wait_for(lambda: "WATCHDOG=1" in listen(), lambda: told)
