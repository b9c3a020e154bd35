"""kvbus opens only with proof that no member of etcd can answer."""
import shlex
import shutil
import signal
import unittest

from harness.cluster import PATIENCE
from migration.fixture import FINISHED, MigrationCase
from migration.hosts import stop_flag_of
from security.namespaces import Namespaces, can_make_namespaces


class Stopping(MigrationCase):
    def test_a_frozen_member_has_not_stopped(self):
        self.start_both()
        self.await_stop_request()
        self.nodes["e1"].send_signal(signal.SIGSTOP)
        self.stays_closed("m1 listens at")
        self.kill("cutover")
        self.says(self.migrate("--open-without-etcd"), 1, "etcd may still run at")

    def test_stopping_a_proxy_does_not_stop_the_member(self):
        self.start_etcd(1, f"--advertise-client-urls={self.start_proxy()}")
        self.start_kvbus()
        self.spawn("cutover", f"kvbus-migrate --from {self.url('proxy')} --to m1.etcd --cutover".split(), "stop all members")
        self.kill("proxy")
        self.stays_closed("m1 listens at")
        self.kill("e1")
        self.await_exit("cutover", 0, FINISHED)

    def test_a_member_that_is_added_meanwhile_undoes_the_cutover(self):
        self.start_both()
        self.await_stop_request()
        self.ctl("m1", f"member add new --learner --peer-urls {self.url('new')}")
        self.await_exit("cutover", 1, "was added or moved during the cutover")
        self.put("second", "key", node="m1")

    def test_a_member_that_is_restarted_must_stop_again(self):
        self.start_both(2)
        self.await_stop_request()
        self.kill("e1")
        self.spawn("e1", self.etcd_commands["e1"])
        self.eventually(f"etcdctl --endpoints {self.url('m1')} get first")
        self.kill("e2")
        self.stays_closed(f"stop: m1 answers at {self.url('m1')}\n")
        self.kill("e1")
        self.await_exit("cutover", 0, FINISHED)

    def test_a_restart_after_kvbus_has_opened_is_an_error(self):
        self.start_etcd()
        self.start_kvbus(f"--listen-client-urls={self.url('new')}", f"--advertise-client-urls={self.url('new')}")
        script = f"kill -KILL {self.nodes['e1'].pid}; until [ -e restarted ]; do sleep 0.1; done"
        self.spawn("cutover", shlex.split(self.stopping_by(script)), "kvbus is open")
        self.nodes["e1"].wait(PATIENCE)
        self.restart_etcd()
        (self.dir / "restarted").touch()
        self.await_exit("cutover", 1, "etcd's member m1 runs again")

    def test_the_command_of_the_manual_reports_a_host_that_it_misses(self):
        self.start_both(3)
        command = self.migrate("--cutover " + stop_flag_of("MIGRATION.md", self))
        self.sh("mv e3.pid unreachable")
        self.says(command, 1, f"--stop-etcd has failed: m3 answers at {self.url('m3')}. Neither side takes writes")
        self.says(f"kvbus-migrate --from {self.url('m1')} --to m1.etcd --open-without-etcd", 1, f"etcd is running at {self.url('m3')}")
        self.kill("e3")
        self.sh(self.migrate("--open-without-etcd"))
        self.put("second", "key", node="m3")


@unittest.skipUnless(can_make_namespaces() and shutil.which("nft", path="/usr/sbin"), "a firewall needs root and nftables")
class Firewall(MigrationCase):
    def hide_etcd(self, verdict, reason):
        self.enterContext(Namespaces(0))
        self.start_both()
        self.await_stop_request()
        ports = f"{self.port_of('m1')}, {self.etcd_peers['m1'].rpartition(':')[2]}"
        self.sh("nft -f -", f"table inet wall {{ chain input {{ type filter hook input priority 0; tcp dport {{ {ports} }} {verdict}; }}; }}".encode())
        self.stays_closed(reason)
        self.kill("e1")
        self.sh("nft delete table inet wall")
        self.await_exit("cutover", 0, FINISHED)

    def test_dropped_packets(self):
        self.hide_etcd("drop", "m1 may still run at")

    def test_rejected_packets(self):
        self.hide_etcd("reject", "m1 has not closed its connections")

    def test_reset_connections(self):
        self.hide_etcd("reject with tcp reset", "m1 has not closed its connections")
