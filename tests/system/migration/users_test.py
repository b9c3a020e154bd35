"""Users, roles, passwords and the authentication switch move to kvbus and back."""
from etcd_member.users_test import SETUP
from harness.certificates import issue_authority, issue_host
from migration.fixture import MigrationCase

ROOT = "--user root:secret"
LONG = "ü" * 36  # the 72 bytes that bcrypt reads


class Users(MigrationCase):
    def add_users(self):
        for command in (f"user add long:{LONG}", "user add certified --no-password", "role add root", *SETUP):
            self.ctl("m1", command)

    def cannot_log_in(self, name, user):
        self.says(f"etcdctl --endpoints {self.url(name)} --user {user} get app/key", 2, "authentication failed")

    def check_users(self, name="m1"):
        self.ctl(name, "--user alice:pw put app/key value")
        self.ctl_fails(name, "--user alice:pw put other value", "permission denied")
        self.cannot_log_in(name, "alice:wrong")
        self.cannot_log_in(name, "certified:pw")
        self.ctl_fails(name, "get app/key", "etcdserver: ")
        self.assertIn("User: long", self.ctl(name, f"--user long:{LONG} user get long"))
        self.assertIn("app/", self.ctl(name, f"{ROOT} role get app"))

    def move_back(self):
        self.ctl("m1", f"{ROOT} snapshot save back.db")
        self.stop_all()
        members = " ".join(word for word in self.etcd_commands["e1"] if word.startswith(("--name", "--data", "--initial")))
        self.sh(f"rm -r e1.data; $(command -v etcdutl || echo etcdctl) snapshot restore back.db {members}")
        self.restart_etcd()

    def test_live_with_changes_on_the_way_and_back_by_snapshot(self):
        self.start_etcd(1, "--bcrypt-cost=4")
        self.start_kvbus()
        self.ctl("m1", "user add gone:pw")
        self.says(self.migrate("--cutover --stop-etcd false"), 1, "undone")
        self.ctl("m1", "user delete gone")
        self.add_users()
        self.says(self.migrate(), 1, "give --user, or --cert")
        self.says(self.migrate("--user root:wrong"), 1, "authentication failed")
        self.says(self.migrate(f"{ROOT} --cutover"), 1, "needs --stop-etcd")
        (self.dir / "password").write_text("secret\r\n", encoding="utf-16")
        self.cut_over("--user root --password-file password")
        self.check_users()
        self.assertEqual(self.ctl("m1", f"{ROOT} user list").split(), ["alice", "certified", "long", "root"])

        self.ctl("m1", f"{ROOT} user add new:pw")
        self.move_back()
        self.assertIn("1 passwords that only kvbus can check", self.log("m1"))
        self.check_users()
        self.cannot_log_in("m1", "new:pw")

    def test_by_snapshot_and_through_a_backup_of_etcdctl(self):
        self.start_etcd(1, "--bcrypt-cost=4")
        self.add_users()
        for _ in ("from etcd", "from kvbus"):
            self.ctl("m1", f"{ROOT} snapshot save all.db")
            self.stop_all()
            self.says("kvctl snapshot convert all.db all.kvb --overwrite", 0, "etcd has authentication on")
            self.sh("kvctl snapshot verify all.kvb; rm -rf m1.etcd; kvctl snapshot restore all.kvb --data-dir m1.etcd/kvbus")
            self.run_member("m1")
            self.check_users()
            self.sh(f"etcdctl --endpoints {self.url('m1')} {ROOT} user passwd alice --interactive=false", b"pw\n")
        self.assertNotIn("users", self.sh("kvctl snapshot convert all.db bare.kvb --without-users 2>&1"))

    def test_to_nodes_with_key_files_but_not_to_open_ones(self):
        self.start_etcd(1, "--bcrypt-cost=4")
        self.add_users()
        etcds_port = self.ports["m1"]
        endpoint, = self.configure_without_keys(["open"])
        self.start("open")
        self.says(f"kvbus-migrate --from {self.url('m1')} --to {endpoint} {ROOT}", 1, "need kvbus-etcd, or members with key files")
        del self.env["KVCTL_ENDPOINTS"]
        self.serve(keys=True)
        self.ports["m1"] = etcds_port
        del self.env["ETCDCTL_ENDPOINTS"]
        self.sh(self.cutover(ROOT).replace("--to m1.etcd", "--keys .config/kvbus/kvctl.key"))
        self.eventually(f"etcdctl --endpoints 127.0.0.1:{self.ports['n1']} {ROOT} get app/key")
        self.check_users("n1")
        self.assertIn("kvetcd", self.sh("kvctl user list"))

    def test_through_mutual_tls(self):
        self.scheme = "https"
        issue_authority(self, "ca")
        issue_authority(self, "other")
        issue_host(self, "server")
        issue_host(self, "foreign", issuer="other")
        tls = ("--cert-file=server.crt", "--key-file=server.key", "--trusted-ca-file=ca.crt", "--client-cert-auth")
        self.start_etcd(1, *tls, "--enable-v2")
        self.start_kvbus(*tls)
        client = "--cacert ca.crt --cert server.crt --key server.key"
        etcdctl = f"etcdctl --endpoints {self.url('m1')} {client}"
        self.sh(f"{etcdctl} put key value")
        self.says(self.migrate("--cacert other.crt"), 1, "its certificate is not trusted")
        self.says(self.migrate(client).replace("127.0.0.1", "localhost"), 1, "hostname mismatch")
        self.says(self.migrate("--cacert ca.crt --cert foreign.crt --key foreign.key"), 1, "check --cert and --key")
        self.sh(f"curl -fs {client} -XPUT {self.url('m1')}/v2/keys/network -d value=1")
        self.says(self.cutover(client), 1, "serves keys of API v2")
        self.sh(f"curl -fs {client} -XDELETE {self.url('m1')}/v2/keys/network")
        self.cut_over(client)
        self.assertEqual(self.sh(f"{etcdctl} get key"), "key\nvalue\n")
