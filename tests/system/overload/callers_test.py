"""The logs, `client list` and `top` name the clients of etcd's API."""
import json
import re

from etcd_member.fixture import MemberCase
from harness.certificates import issue_authority, issue_host
from harness.cluster import SLOW_DISK, wait_for
from harness.conditions import HOST


class Callers(MemberCase):
    def setUp(self):
        super().setUp()
        issue_authority(self, "ca")
        issue_host(self, "server")
        issue_host(self, "scheduler")
        self.url = f"https://{HOST}:{self.port_of('m1')}"
        self.run_member("m1", f"--listen-client-urls={self.url}", "--cert-file=server.crt", "--key-file=server.key", "--trusted-ca-file=ca.crt",
                        "--client-cert-auth", "--audit=writes", f"--audit-file={self.dir}/audit.json",
                        prefix=["env", f"LD_PRELOAD={SLOW_DISK}", f"KVBUS_TEST_SYNC_DELAY={self.dir}/slow"])
        self.tls = f"--endpoints {self.url} --cacert ca.crt --cert scheduler.crt --key scheduler.key"
        self.kvctl = f"kvctl --endpoints ipc://{self.dir}/m1.etcd/kvbus.run/root"

    def enable_users(self):
        self.sh(f"""e="etcdctl {self.tls}"; $e user add root:pw; $e user grant-role root root; $e user add app:pw; $e user grant-role app root
                    $e auth enable""")

    def clients(self):
        return [row for row in json.loads(self.sh(f"{self.kvctl} client list -w json")) if row["address"].startswith(f"{HOST}:")]

    def await_watcher(self):
        wait_for(lambda: [row["watches"] for row in self.clients()] == [1], lambda: f"one client with a watch: {self.clients()}")
        return self.clients()[0]

    def test_client_list_has_the_address_and_the_certificate_and_can_close(self):
        self.background("watcher", f"etcdctl {self.tls} watch k")
        row = self.await_watcher()
        self.assertEqual(row["user"], "scheduler")
        self.assertIn(row["address"], self.sh("ss --tcp --numeric --no-header"))
        self.await_metric("m1", "kvbus_client_connections", lambda count: count >= 1)
        self.sh(f"{self.kvctl} client close m1 {row['id']}")
        wait_for(lambda: row["id"] not in [each["id"] for each in self.clients()], lambda: f"the end of {row}")

    def test_client_list_has_the_user_of_a_token(self):
        self.enable_users()
        self.background("watcher", f"etcdctl {self.tls} --user app:pw watch k")
        self.assertEqual(self.await_watcher()["user"], "app")

    def test_kvctl_at_this_port_is_listed_once(self):
        self.background("watcher", f"kvctl {self.tls} watch k")
        self.assertEqual(self.await_watcher()["user"], "scheduler")

    def test_the_slow_log_and_the_audit_log_name_the_caller(self):
        self.enable_users()
        (self.dir / "slow").write_text("1100")
        self.sh(f"etcdctl {self.tls} --user app:pw put /registry/pods/a secret")
        pattern = (rf'a slow request took (\d+) ms: KV/Put of the key "/registry/pods/a", by client \d+ at {re.escape(HOST)}:(\d+), '
                   r"certificate scheduler, user app, reply of \d+ bytes")
        wait_for(lambda: re.search(pattern, self.log("m1")), lambda: f"{pattern}{self.logs()}")
        took, port = map(int, re.search(pattern, self.log("m1")).groups())
        self.assertGreaterEqual(took, 1100)
        self.assertNotIn("in-process", self.log("m1"))

        self.eventually("grep /registry/pods/a audit.json")
        line = json.loads(self.sh("grep /registry/pods/a audit.json"))
        self.assertEqual((line["user"], line["address"], line["port"], line["certificate"]), ("app", HOST.strip("[]"), port, "scheduler"))

    def test_a_list_is_timed_as_a_whole(self):
        """The node answers each page at once, but the client is slow."""
        self.sh(f"head -c 1000000 /dev/zero | tr '\\0' v > value; for key in $(seq 30); do etcdctl {self.tls} put /pods/$key < value; done")
        self.sh(f"""sleep 1; curl -s --cacert ca.crt --cert scheduler.crt --key scheduler.key --limit-rate 30M -o /dev/null {self.url}/v3/kv/range \
                    -d '{{"key": "L3BvZHMv", "range_end": "L3BvZHMw"}}'""")
        self.wait_for_log("m1", 'KV/Range of the prefix "/pods/", by client')
