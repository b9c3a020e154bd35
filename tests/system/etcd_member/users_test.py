"""Users and roles work as in etcd, without key files."""
from etcd_api.fixture import b64
from etcd_member.fixture import READY, MemberCase
from harness.certificates import issue_authority, issue_host
from harness.cluster import wait_for

SETUP = ("user add root:secret", "user grant-role root root", "role add app", "role grant-permission app --prefix readwrite app/",
         "user add alice:pw", "user grant-role alice app", "auth enable")


class Users(MemberCase):
    def test_passwords_and_tokens_hold_at_every_member_and_through_restarts(self):
        self.bootstrap(["m1", "m2"])
        self.assertEqual(self.ctl("m1", "user list"), "")
        self.ctl_fails("m1", "auth enable", "root user does not exist")
        self.ctl("m1", "lease grant 600")
        for command in SETUP:
            self.ctl("m1", command)
        self.ctl_fails("m2", "put app/key value", "user name is empty")
        self.ctl_fails("m2", "--user alice:pw put other value", "permission denied")
        self.ctl_fails("m2", "--user alice:pw user list", "permission denied")
        self.assertEqual(self.ctl("m2", "--user root:secret user list"), "alice\nroot")
        for issuer, other in [("m1", "m2"), ("m2", "m1")] * 3:
            token = self.call("auth/authenticate", {"name": "alice", "password": "pw"}, node=issuer)["token"]
            self.put("app/key", "value", node=other, Authorization=token)
        forged = token[:-1] + "01"[token[-1] == "0"]
        self.assertEqual(self.refusal("kv/range", {"key": b64("app/key")}, node="m1", Authorization=forged)[0], 401)

        self.stop_all()
        logged = len(self.log("m1"))
        self.run_member("m1", wait=False)
        self.run_member("m2")
        self.wait_for_log("m1", READY, logged)
        self.put("app/key", "later", node="m1", Authorization=token)
        self.ctl_fails("m1", "get app/key", "user name is empty")

    def test_a_backup_by_the_root_socket_keeps_the_users(self):
        self.run_member("m1")
        self.ctl("m1", "lease grant 600")
        for command in SETUP:
            self.ctl("m1", command)
        self.sh(f"kvctl --endpoints ipc://{self.dir}/m1.etcd/kvbus.run/root snapshot save all.kvb")
        self.assertIn(b"1 of 1 voters run", self.attempt(f"kvctl --endpoints ipc://{self.dir}/m1.etcd/kvbus.run/root doctor").stdout)
        self.stop("m1")
        self.sh("rm -r m1.etcd; kvctl snapshot restore all.kvb --data-dir m1.etcd/kvbus")
        self.run_member("m1", "--initial-cluster-state=existing")  # The backup is of one member, so no cluster can split.
        self.ctl("m1", "--user alice:pw put app/key value")
        self.ctl_fails("m1", "get app/key", "user name is empty")
        self.sh(f"kvctl --endpoints ipc://{self.dir}/m1.etcd/kvbus.run/root auth disable")
        self.ctl("m1", "get app/key")

    def test_a_certificate_may_do_everything_until_authentication_is_on_and_then_names_its_user(self):
        issue_authority(self, "ca")
        for name in ("server", "root", "alice"):
            issue_host(self, name)
        issue_host(self, "outsider", hosts="DNS:elsewhere", common_name="root")
        url = f"https://127.0.0.1:{self.port_of('m1')}"
        self.run_member("m1", f"--listen-client-urls={url}", "--cert-file=server.crt", "--key-file=server.key", "--trusted-ca-file=ca.crt",
                        "--client-cert-auth", "--client-cert-allowed-hostname=127.0.0.1")
        root, alice = (f"--cacert ca.crt --cert {name}.crt --key {name}.key" for name in ("root", "alice"))
        for command in ("put other value", "compact 2", *SETUP):
            self.ctl("m1", f"{alice} {command}")
        for command in ("get other --consistency s", "defrag", "endpoint hashkv", "snapshot save all.db", "user list"):
            self.ctl("m1", f"{root} {command}")
        self.ctl("m1", f"{alice} put app/key value")
        self.ctl_fails("m1", f"{alice} get other", "permission denied")
        self.assertNotEqual(self.attempt(f"curl --cacert ca.crt --cert outsider.crt --key outsider.key {url}/version").returncode, 0)
        wait_for(lambda: "none of the allowed names" in self.log("m1"), self.logs)
