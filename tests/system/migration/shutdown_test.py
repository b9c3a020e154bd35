"""A cutover by SIGTERM. etcd 3.5 then serves its open streams for seconds, whereas Debian's 3.4 exits at once."""
from harness.certificates import issue_authority, issue_host
from harness.cluster import PATIENCE
from migration.fixture import FINISHED, MigrationCase, reference_etcd


class Shutdown(MigrationCase):
    def setUp(self):
        self.etcd_programs = self.etcd_programs or reference_etcd()
        super().setUp()

    def start_with_tls(self, count=1, *flags):
        self.scheme = "https"
        issue_authority(self, "ca")
        issue_host(self, "server")
        self.env["ETCDCTL_CACERT"] = self.env["SSL_CERT_FILE"] = "ca.crt"
        flags = ("--cert-file=server.crt", "--key-file=server.key", *flags)
        self.start_etcd(count, *flags)
        self.start_kvbus(*flags)
        self.sh(f"etcdctl --endpoints {self.url('m1')} put key old")

    def watch_at(self, name):
        self.spawn(f"watch-{name}", f"etcdctl --endpoints {self.url(name)} watch key --rev 1".split(), "old")

    def test_a_member_that_shuts_down_still_renews_a_lock(self):
        self.start_with_tls()
        self.spawn("holder", ["etcdctl", "--endpoints", self.url("m1"), "lock", "--ttl=60", "printer"], "printer/")
        self.await_stop_request()
        self.nodes["e1"].terminate()
        self.stays_closed("m1 listens at")
        self.kill("e1")
        self.await_exit("cutover", 0, FINISHED)

    def test_an_address_that_is_not_advertised_gives_no_old_value(self):
        self.start_with_tls(1, f"--listen-client-urls=https://127.0.0.1:{self.port_of('m1')},https://127.0.0.1:{self.port_of('second')}")
        first, second = (f"etcdctl --endpoints {self.url(name)}" for name in ("m1", "second"))
        self.watch_at("m1")
        self.cut_over(signal="TERM")
        self.assertEqual(self.sh(f"{first} put key new; {second} get key"), "OK\nkey\nnew\n")

    def test_a_quiet_etcd_exits_while_the_command_waits_for_that(self):
        self.start_both()
        self.background("cutover", self.stopping_by(f"kill -TERM {self.nodes['e1'].pid}; until [ -e exited ] || [ ! -d {self.dir} ]; do sleep 0.1; done"))
        self.nodes["e1"].wait(PATIENCE)
        (self.dir / "exited").touch()
        self.await_exit("cutover", 0, FINISHED)

    def test_an_undo_does_not_promise_writes_while_members_shut_down(self):
        self.start_with_tls(3)
        self.watch_at("m1")
        self.watch_at("m2")
        done = self.attempt(self.stopping_by(f"kill -TERM {self.nodes['e1'].pid} {self.nodes['e2'].pid}; exit 255"))
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr.decode().splitlines()[-1], "m3 answers.*(start all members of etcd that were stopped|Neither side)")
