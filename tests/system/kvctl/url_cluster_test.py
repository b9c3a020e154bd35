"""kvctl at one client URL sees the whole cluster, and keeps its guarantees there."""
import base64
import os
import re
from pathlib import Path

from etcd_api.fixture import EtcdCase, with_kvetcd
from harness.cluster import IS_SANITIZED, PATIENCE, SLOW_DISK, wait_for
from kvctl.client_url import ClientUrlCase, certificate

THREE = ["m1", "m2", "m3"]
PROMETHEUS = Path(__file__).resolve().parents[3] / "deploy/prometheus"


class WholeCluster(ClientUrlCase):
    def await_finding(self, pattern, start=None):
        wait_for(lambda: re.search(pattern, self.findings(start)), lambda: f"{pattern} in {self.findings(start)}")

    def test_doctor_names_a_slow_disk_a_full_quota_and_a_dead_member(self):
        delay = self.dir / "delay"
        delay.write_text("0")
        for name in THREE:
            self.run_member(name, *self.first_start(name, THREE), "--quota-backend-bytes=8388608", wait=False,
                            prefix=["env", f"LD_PRELOAD={SLOW_DISK}", f"KVBUS_TEST_SYNC_DELAY={delay}"] * (name == "m2"))
        self.eventually(self.kvctl("endpoint health --cluster"))
        self.assertNotRegex(self.findings(), "no-|alarm")

        socket = "kvctl --endpoints ipc://$PWD/m1.etcd/kvbus.run/root"
        self.assertEqual(re.findall(r"not-examined: m.|no-", self.findings(socket)), ["not-examined: m2", "not-examined: m3"])
        self.assertRegex(self.sh(f"{socket} {certificate('root')} config"), "(?s)m1.*m2.*m3")
        self.assertEqual(self.sh(f"{socket} member list").count(", started"), 3)

        delay.write_text("150")
        wait_for(lambda: self.sh(self.kvctl("put key value")) and "slow-disk: a sync of m2" in self.findings(), self.findings)
        delay.write_text("0")
        wait_for(lambda: self.attempt(self.kvctl("put key$RANDOM"), b"v" * 1_000_000).returncode, lambda: "the quota")
        self.await_finding("has the alarm MEMORY")
        self.assertIn(b"MEMORY", self.attempt(self.kvctl("alarm list")).stdout)
        self.kill("m3")
        self.await_finding("(?s)no-answer: m3.*no-margin")
        self.kill("m2")
        self.await_finding("no-leader")

    def test_a_shell_moves_to_another_member_and_applies_each_write_once(self):
        self.bootstrap(THREE)
        self.add_users()
        self.eventually(self.kvctl("endpoint health --cluster"))
        shell = self.background("shell", self.kvctl("repl", "alice") + " < <(until [ -e end ]; do printf 'incr app/n %30000s\\n'; done)")
        self.wait_for_log("shell", "\n10\n")
        self.kill("m1")
        (self.dir / "end").touch()
        self.assertEqual(shell.wait(PATIENCE), 0, self.log("shell"))
        counts = list(map(int, self.log("shell").split()))
        self.assertEqual(counts, list(range(1, len(counts) + 1)))

    def test_roots_certificate_gets_a_diagnosis_and_a_backup_without_a_quorum(self):
        self.bootstrap(THREE[:2])
        self.add_users()
        for user, has_hash in (("root", True), ("alice", False)):
            self.assertEqual(bool(re.search(r'Hash" : "?0*[1-9a-f]', self.sh(self.kvctl("endpoint status -w fields", user)))), has_hash)
        self.sh(self.kvctl("--user root:secret get key", member="m2"))
        self.kill("m1")
        self.await_metric("m2", "etcd_server_has_leader", lambda has_leader: not has_leader)
        self.await_finding("no-leader", self.kvctl("", "alice", "m2"))
        save = self.kvctl("--command-timeout 3s snapshot save", member="m2")
        self.sh(f"{save} a.kvb; {self.kvctl('snapshot save a.db', member='m2').replace('kvctl', 'etcdctl')}")
        self.says(self.kvctl("snapshot save b.kvb", "alice", "m2"), 4, "may not")
        writer = self.background("writer", self.kvctl("put app/key value", "alice", "m2"))
        self.run_member("m1")
        self.assertEqual(writer.wait(PATIENCE), 0, self.logs())

    def test_offline_commands_need_no_login(self):
        self.run_member("m1")
        self.sh(self.kvctl("snapshot save a.kvb") + ";" + self.kvctl("snapshot save a.db").replace("kvctl", "etcdctl"))
        self.stop("m1")
        self.env["ETCDCTL_USER"] = "root:secret"
        self.says(self.kvctl("get key"), 2, "cannot log in")
        for line in ("snapshot status a.kvb", "snapshot verify a.kvb", "snapshot convert a.db b.kvb", "snapshot restore b.kvb --data-dir new",
                     "cluster recover m1.etcd", "version", "help", "completion bash"):
            self.sh(self.kvctl(line))

    def test_a_watch_and_a_lock_outlast_their_token(self):
        self.run_member("m1", "--auth-token=jwt,ttl=4s")
        self.add_users()
        self.background("watch", self.kvctl("--user alice:pw watch app/key --rev 1"))
        for_two_lifetimes = "bash -ec 'while ((SECONDS < 9)); do kvctl put app/key early; sleep 0.2; done'"
        self.sh(self.kvctl(f"--user alice:pw lock app/lock {for_two_lifetimes}"))
        self.assertEqual(self.sh(self.kvctl("get --prefix app/lock")), "")
        for value in ("late", "last"):
            self.sh(self.kvctl("lock l " + self.kvctl(f"put app/key {value}").replace("kvctl", "etcdctl")))
            self.wait_for_log("watch", value)

    def test_a_url_that_leads_to_another_cluster_gets_no_command(self):
        self.bootstrap(["other"])
        self.bootstrap(THREE[:2], f"--advertise-client-urls={self.url('other')}")
        self.await_finding("wrong-node")
        for command in ("defrag --cluster", "config", "client list"):
            self.says(self.kvctl(command), 2, "another server than m2")

    def test_a_member_joins_after_member_add(self):
        self.bootstrap(["m1"])
        self.sh(self.kvctl(f"member add m2 --peer-urls {self.peer_url('m2')}"))
        self.run_member("m2", *self.first_start("m2", THREE[:2]), "--initial-cluster-state=existing")
        self.eventually(self.kvctl(f"member list | grep -F ', started, m2, {self.peer_url('m2')}, {self.url('m2')}, false'"))

    def test_a_connection_follows_the_roles_of_its_certificate(self):
        self.bootstrap(["m1"])
        self.add_users()
        self.sh("mkfifo typed")
        self.background("shell", self.kvctl("repl <> typed", "alice"))
        self.sh("echo put other early > typed")
        self.wait_for_log("shell", "alice may not write")
        self.sh(self.kvctl("user grant-role alice root") + "; echo put other before > typed")
        watch = self.background("watch", self.kvctl("watch other --rev 1", "alice"))
        self.wait_for_log("watch", "before")
        self.sh(self.kvctl("user revoke-role alice root"))
        self.assertNotEqual(watch.wait(PATIENCE), 0)
        self.assertIn("alice may not read", self.log("watch"))

    def test_large_values_and_scheduled_backups_pass_through_a_small_member(self):
        self.run_member("m1", f"--memory-budget={256 if IS_SANITIZED else 128}MiB", f"--archive-dir={self.dir}/archive")
        self.env |= dict(ETCDCTL_ENDPOINTS=self.url(), ETCDCTL_CACERT="ca.crt", ETCDCTL_CERT="root.crt", ETCDCTL_KEY="root.key")
        self.sh("mkdir backups; kvctl snapshot rotate backups --archive archive")
        self.sh("kvctl import", "".join(f'{{"key_text": "k{n}", "value_text": "{base64.b85encode(os.urandom(1_120_000)).decode()}"}}' for n in range(12)).encode())
        self.assertEqual(self.sh("kvctl get k --prefix | sha1sum"), self.sh("for key in $(kvctl ls); do etcdctl get $key; done | sha1sum"))
        self.sh("kvctl snapshot rotate backups --archive archive")
        self.assertGreater(max(each.stat().st_size for each in (self.dir / "backups").iterdir()), 16_000_000)

    def test_the_metrics_port_has_all_series_of_the_alerts_and_the_dashboard(self):
        self.bootstrap(THREE[:2])
        self.sh(self.kvctl("put key value"))
        used = set(re.findall(r"kvbus_\w+", (PROMETHEUS / "alerts.yml").read_text() + (PROMETHEUS / "dashboard.json").read_text()))
        def missing():
            return used - set(re.findall(r"kvbus_\w+", self.page("m1", "/metrics")[1] + self.page("m2", "/metrics")[1]))
        wait_for(lambda: not missing(), missing)
        self.assertIn(f'version="{self.sh("kvctl --version").split()[1]}"', self.page("m1", "/metrics")[1])
        self.await_metric("m1", "kvbus_cluster_level", lambda level: level >= 15)

    def test_mistakes_name_their_cause(self):
        self.run_member("m1")
        start = f"kvctl --dial-timeout 2s --endpoints {self.url()}"
        for flags, status, text in [("", 4, "check --cacert"), ("--cacert ca.crt", 4, "check --cert and --key"), ("--cacert none.crt", 4, "none.crt"),
                                    ("--cert root.crt", 128, "give both"), ("--keys root.key", 128, "--keys is not for")]:
            self.says(f"{start} {flags} get key", status, text)
        self.says(f"{start},tcp://127.0.0.1:1 get key", 128, "one kind")
        self.says(start.replace("https", "http") + " endpoint status", 2, "takes https://")
        self.sh(start.replace("https://", "") + " --insecure-skip-tls-verify --cert root.crt --key <(cat root.key) --user any:one put key value")


class Kvd(EtcdCase):
    def test_a_kvd_without_keys_serves_kvctl_at_its_etcd_port(self):
        self.serve()
        self.sh("kvctl --endpoints $ETCDCTL_ENDPOINTS put key value")
        self.assertEqual(self.sh("kvctl --endpoints $ETCDCTL_ENDPOINTS ls 2>&1; kvctl ls 2>&1"), "key\nkey\n")

    @with_kvetcd
    def test_a_separate_kvetcd_names_the_native_endpoint(self):
        self.serve()
        self.says("kvctl --endpoints $ETCDCTL_ENDPOINTS ls", 4, "native endpoint")
