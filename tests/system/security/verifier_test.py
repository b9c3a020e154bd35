"""All five users of the verifier judge the table alike. verifier_control_test.py runs it against etcd."""
from etcd_member.fixture import KVBUS_ETCD
from harness.certificates import issue, issue_authority, issue_host
from kvctl.client_url import ClientUrlCase
from security.certificate_table import CLIENT, PEER, SERVER, TableCase


class Table(TableCase):
    def test_five_users(self):
        self.start_server(KVBUS_ETCD)
        accepted = {"client port": self.accepted_at(self.ports["m1"], b"GET /version HTTP/1.1\r\nHost: m1\r\n\r\n"),
                    "incoming peer": self.accepted_at(self.ports["m1"] + 1, b"kvbus peer\n")}
        self.kill("m1")
        self.sh("rm -r m1.etcd")
        accepted["outgoing peer"] = self.accepted_by_member(KVBUS_ETCD)
        self.kill("m1")
        accepted["kvctl"] = self.accepted_by_command("kvctl --cacert ca.crt --endpoints URL get k")
        self.bootstrap(["m2"], "--peer-auto-tls")
        accepted["kvbus-migrate"] = self.accepted_by_command(f"{KVBUS_ETCD.with_name('kvbus-migrate')} --cacert ca.crt --from URL --to m2.etcd --dry-run")
        for user, role in zip(accepted, (CLIENT, PEER, SERVER, SERVER, SERVER)):
            with self.subTest(user):
                self.assertEqual(accepted[user], self.expected(role))


class Advice(ClientUrlCase):
    def test_a_refusal_says_how_to_fix_the_certificate(self):
        issue(self, "ca", "/CN=ca", None, "keyUsage=keyCertSign")
        for name in ("server", "root"):
            issue_host(self, name)
        self.bootstrap(["m1"])
        self.attempt(self.kvctl("--insecure-skip-tls-verify get k"))
        self.wait_for_log("m1", "basicConstraints=critical,CA:TRUE")
        self.says(self.kvctl("get k"), 4, "issue the CA's certificate again with basicConstraints=critical,CA:TRUE")
        self.stop("m1")
        issue_authority(self, "ca")
        issue_host(self, "root")
        issue_host(self, "server", common_name="localhost")
        self.run_member("m1")
        self.says(self.kvctl(f"--endpoints https://localhost:{self.ports['m1']} get k"), 4, "subjectAltName=DNS:localhost")
