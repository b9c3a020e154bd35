"""Settings and requests that etcd accepts, and what scripts read of a member."""
import json
import signal
import time

from etcd_member.fixture import READY, MemberCase
from harness.certificates import issue_authority, issue_host
from harness.cluster import PATIENCE, wait_for

STILL_A_MEMBER = "established TCP streaming connection with remote peer"
REMOVED = "the member has been permanently removed from the cluster"


class Tokens(MemberCase):
    def log_in(self, flag, names=("m1",)):
        self.bootstrap(names, flag)
        for command in ("user add root:pw", "user grant-role root root", "auth enable"):
            self.ctl("m1", command)
        return self.client("m1").log_in("root")

    def test_the_lifetime_of_a_jwt_ends_a_token_in_use_but_not_its_watch(self):
        root = self.log_in("--auth-token=jwt,priv-key=unused,sign-method=RS256,ttl=4s")
        watch = root.watch(key=b"key")
        self.assertNotIn("canceled", watch.next())
        wait_for(lambda: "invalid auth token" in root.attempt("Range", key=b"key"), self.logs)
        self.ctl("m1", "--user root:pw put key value")
        self.assertIn("events", watch.next())

    def test_a_simple_token_ends_only_when_it_is_idle(self):
        root = self.log_in("--auth-token-ttl=4")
        for _ in range(25):
            root.Range(key=b"key")
            time.sleep(0.2)  # The token stays in use for longer than its TTL.
        time.sleep(4)  # Polling would renew the token.
        self.ctl("m1", "--user root:pw put key value")
        self.assertIn("invalid auth token", root.attempt("Range", key=b"key"))

    def test_a_token_ages_without_a_quorum_and_ends_with_a_restart(self):
        flag = "--auth-token=jwt,ttl=4s"
        root = self.log_in(flag, ["m1", "m2"])
        for _ in range(2):  # The second write stores the commit index of the first.
            self.ctl("m1", "--user root:pw put key value")
        self.kill("m2")
        wait_for(lambda: "invalid auth token" in root.attempt("Range", key=b"key", serializable=True), self.logs)
        self.run_member("m2", flag)
        self.ctl("m1", "--user root:pw put key value")
        for name in ("m1", "m2"):
            other = self.client(name)
            other.metadata = root.metadata
            self.assertIn("invalid auth token", other.attempt("Put", key=b"key"))

    def test_a_password_need_not_be_utf_8(self):
        self.log_in("--auth-token=simple")
        self.ctl("m1", r"--user root:pw user add u:$(printf 'caf\351')")
        self.assertIn("User: u", self.ctl("m1", r"--user u:$(printf 'caf\351') user get u"))
        self.assertIn("authentication failed", self.ctl("m1", r"--user u:$(printf 'caf\350') user get u 2>&1 || true"))


class Scripts(MemberCase):
    def test_each_log_output_has_the_lines_and_etcds_ignored_signals_are_ignored(self):
        member = self.run_member("m1", "--log-outputs=one.txt,stderr,two.txt", "--unsafe-no-fsync", "--enable-v2")
        for number in (signal.SIGUSR1, signal.SIGUSR2):
            member.send_signal(number)
        self.put("key", "", node="m1")
        self.stop("m1")
        self.assertEqual([self.sh(f"cat {name}.txt") for name in ("one", "two")], [self.log("m1")] * 2)
        self.assertEqual([self.log("m1").count(text) for text in (READY, "unsafe-no-fsync", "enable-v2")], [1, 1, 1])

    def test_a_weak_cipher_suite_is_left_out(self):
        url = f"https://127.0.0.1:{self.port_of('m1')}"
        self.run_member("m1", f"--listen-client-urls={url},{url}", "--auto-tls", "--tls-max-version=TLS1.2",
                        "--cipher-suites=TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256")
        self.assertIn("etcdserver", self.sh(f"curl -ks --request-target {url}/version {url}"))

    def test_mutual_tls_may_protect_only_the_metrics(self):
        issue_authority(self, "ca")
        issue_host(self, "server")
        url = f"https://127.0.0.1:{self.port_of('metrics')}"
        self.run_member("m1", f"--listen-metrics-urls={url}", "--cert-file=server.crt", "--key-file=server.key", "--trusted-ca-file=ca.crt", "--client-cert-auth")
        self.put("key", "", node="m1")
        self.assertIn("etcd_server_has_leader", self.sh(f"curl -fs --cacert ca.crt --cert server.crt --key server.key {url}/metrics"))
        self.assertNotEqual(self.attempt(f"curl -fs --cacert ca.crt {url}/metrics").returncode, 0)

    def test_a_removed_member_answers_and_the_log_says_who_is_still_a_member(self):
        self.bootstrap_three()
        ids = {name: member["ID"] for name, member in self.members("m1").items()}
        self.assertIn(STILL_A_MEMBER, self.log("m2"))
        self.stop("m2")
        self.ctl("m1", f"member remove {ids['m2']:x}")
        self.assertEqual(self.run_member("m2", wait=False).wait(PATIENCE), 0)
        self.assertEqual([self.log("m2").count(text) for text in (REMOVED, STILL_A_MEMBER)], [1, 1])
        left = json.loads(self.ctl("m3", f"member remove {ids['m3']:x} -w json"))["members"]
        self.assertEqual(([member["name"] for member in left], self.nodes["m3"].wait(PATIENCE)), (["m1"], 0))

    def test_a_forced_new_cluster_takes_any_new_name(self):
        name = "etcd@zürich 1:" + "x" * 100
        self.bootstrap(["m1"])
        for flags in (["--force-new-cluster", f"--name={name}"], []):
            self.stop("m1")
            self.run_member("m1", "--data-dir=m1.etcd", *flags)
        self.ctl("m1", f"member add m2 --peer-urls {self.peer_url('m2')}")
        self.run_member("m2", f"--name={name}2", "--initial-cluster-state=existing", f"--initial-cluster={name}={self.peer_url('m1')},{name}2={self.peer_url('m2')}")
        self.assertEqual(sorted(self.members("m2")), [name, name + "2"])

    def test_a_defragmentation_lowers_the_size_to_that_in_use(self):
        self.run_member("m1")
        etcd = self.client("m1")
        for number in range(200):
            etcd.Put(key=b"%d/%d" % (number % 2, number), value=bytes(2000))
        revision = etcd.DeleteRange(key=b"0/", range_end=b"00")["header"]["revision"]
        self.put("last", "", node="m1")
        before = int(self.call("maintenance/status", {}, node="m1")["dbSize"])
        self.ctl("m1", f"compact --physical {int(revision) + 1}")
        self.ctl("m1", "defrag")
        after = self.call("maintenance/status", {}, node="m1")
        self.assertEqual(after["dbSize"], after["dbSizeInUse"])
        self.assertLess(int(after["dbSize"]), before * 0.75)
